/**
 * PowerShell for two settings of a tenant that were there before the gateway: trusted ARC sealers, and TNEF of the remote domain
 * Default. What is changed is noted in the comments of our connectors, so that what was there can be given back.
 */
import { block, findIt } from './exchange-blocks.ts';
import type { ExchangeObject } from './exchange-setup.ts';
import { powerShellValue } from './powershell-value.ts';

const ARC_NOTE = 'Trusted ARC sealers that Sealgate added: ';
const TNEF_NOTE = 'Before Sealgate, TNEFEnabled of the remote domain Default was: ';

/** `$sealers`: they come as one text or as several. */
const arcSealers: readonly string[] = [
  '$listed = @(Get-ArcConfig -ErrorAction Stop | Select-Object -ExpandProperty ArcTrustedSealers)',
  "$sealers = @(($listed -join ',') -split '[,\\s]+' | Where-Object { $_ })",
];

/** `$note`: what our connector remembers behind these words; empty: nothing. */
const noted = (connector: ExchangeObject, words: string): string[] => [
  ...findIt(connector),
  `$words = ${powerShellValue(words)}`,
  "$note = ''",
  ...block('if ($found.Count -eq 1 -and ([string]$found[0].Comment).StartsWith($words))', [
    '$note = ([string]$found[0].Comment).Substring($words.Length)',
  ]),
];

const remember = ({ kind }: ExchangeObject, what: string): string =>
  `Set-${kind} -Identity $name -Comment ${what} -ErrorAction Stop`;

/**
 * Exactly these of ours are trusted afterwards; those that were trusted before the gateway came are not noted, and stay.
 *
 * Noted before and after: if a command fails in between, undoing still knows of all.
 */
export const trustSeals = (connector: ExchangeObject, domains: readonly string[]): string[] => [
  ...noted(connector, ARC_NOTE),
  `$wanted = ${powerShellValue(domains)}`,
  "$added = @($note -split ',' | Where-Object { $_ })",
  ...arcSealers,
  '$missing = @($wanted | Where-Object { $sealers -notcontains $_ })',
  '$others = @($sealers | Where-Object { $added -notcontains $_ -or $wanted -contains $_ })',
  ...block(
    "if (($missing.Count -gt 0 -or $others.Count -lt $sealers.Count) -and $PSCmdlet.ShouldProcess('trusted ARC sealers', 'Set-ArcConfig'))",
    [
      remember(connector, "($words + (@($added + $missing) -join ','))"),
      '$trusted = @($others + $missing)',
      ...block('if ($trusted.Count -eq 0)', ["$trusted = ' '"]), // So is an empty list written.
      'Set-ArcConfig -Identity Default -ArcTrustedSealers $trusted -ErrorAction Stop',
      '$ours = @($added | Where-Object { $wanted -contains $_ })',
      remember(connector, "($words + (@($ours + $missing) -join ','))"),
    ],
  ),
];

export const tnefOff = (connector: ExchangeObject): string[] => [
  ...findIt(connector),
  '$before = (Get-RemoteDomain -Identity Default -ErrorAction Stop).TNEFEnabled',
  ...block("if ($before -ne $false -and $PSCmdlet.ShouldProcess('Default', 'Set-RemoteDomain'))", [
    "$was = 'not set'",
    ...block('if ($before)', ["$was = 'on'"]),
    remember(connector, `(${powerShellValue(TNEF_NOTE)} + $was)`),
    'Set-RemoteDomain -Identity Default -TNEFEnabled $false -ErrorAction Stop',
  ]),
];

export const tnefAsBefore = (connector: ExchangeObject): string[] => [
  ...noted(connector, TNEF_NOTE),
  ...block("if ($note -and $PSCmdlet.ShouldProcess('Default', 'Set-RemoteDomain'))", [
    '$before = $null',
    ...block("if ($note -eq 'on')", ['$before = $true']),
    'Set-RemoteDomain -Identity Default -TNEFEnabled $before -ErrorAction Stop',
    remember(connector, "''"),
  ]),
];
