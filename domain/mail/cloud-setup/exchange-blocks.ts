/** Pieces of PowerShell that the script for Exchange Online and the one that undoes it are made of. */

import type { ExchangeObject, ExchangeSetup, Settings } from './exchange-setup.ts';
import { powerShellValue, splatted } from './powershell-value.ts';

const ARC_NOTE = 'Trusted ARC sealers that Sealgate added: ';
const TNEF_NOTE = 'Before Sealgate, TNEFEnabled of the remote domain Default was: ';

const indented = (lines: readonly string[]): string[] => lines.map((line) => (line ? `    ${line}` : line));

export const block = (head: string, lines: readonly string[]): string[] => [
  `${head} {`,
  ...indented(lines),
  '}',
];

/**
 * `$found`: this object alone, or nothing.
 *
 * Asked by name, `Get-TransportRule` answers with all rules of the tenant when there is none of that name. `Get-OutboundConnector`
 * leaves out what rules send mail to, unless it is asked for these.
 */
function findObject({ kind, name }: Pick<ExchangeObject, 'kind' | 'name'>): string[] {
  const scoped = kind === 'OutboundConnector' ? ' -IsTransportRuleScoped $true' : '';
  return [
    `$name = ${powerShellValue(name)}`,
    `$found = @(Get-${kind}${scoped} -ResultSize Unlimited -ErrorAction Stop | Where-Object { $_.Name -eq $name })`,
  ];
}

/** Made when it is not there, brought up to date when it is. A rule at the `end` comes behind those that were made since. */
export function setObject(object: ExchangeObject, place?: number | 'end'): string[] {
  const { kind, settings, waits } = object;
  const order: Settings = typeof place === 'number' ? { Priority: place } : {};
  return [
    ...findObject(object),
    ...assigned('$settings', splatted({ ...settings, ...order })),
    ...block('if ($found.Count -eq 0)', [
      ...block(`if ($PSCmdlet.ShouldProcess($name, 'New-${kind}'))`, [
        `New-${kind} -Name $name @settings -Enabled ${powerShellValue(!waits)} -ErrorAction Stop | Out-Null`,
      ]),
    ]),
    ...block(`elseif ($PSCmdlet.ShouldProcess($name, 'Set-${kind}'))`, [
      `Set-${kind} -Identity $name @settings${place === 'end' ? ' -Priority $end' : ''} -ErrorAction Stop`,
    ]),
  ];
}

export function removeObject(object: Pick<ExchangeObject, 'kind' | 'name'>): string[] {
  return [
    ...findObject(object),
    ...block(`if ($found.Count -eq 1 -and $PSCmdlet.ShouldProcess($name, 'Remove-${object.kind}'))`, [
      `Remove-${object.kind} -Identity $name -Confirm:$false -ErrorAction Stop`,
    ]),
  ];
}

export function switchObject(object: ExchangeObject, on: boolean): string[] {
  const { kind } = object;
  const verb = on ? 'Enable' : 'Disable';
  const command =
    kind === 'TransportRule'
      ? `${verb}-TransportRule -Identity $name -Confirm:$false -ErrorAction Stop`
      : `Set-${kind} -Identity $name -Enabled ${powerShellValue(on)} -ErrorAction Stop`;
  return [
    ...findObject(object),
    ...block(`if ($found.Count -eq 1 -and $PSCmdlet.ShouldProcess($name, '${verb}'))`, [command]),
  ];
}

const assigned = (variable: string, [first = '', ...lines]: readonly string[]): string[] => [
  `${variable} = ${first}`,
  ...lines,
];

/** Nothing is changed in a tenant that was not meant. */
export function checkTenant({ tenantId }: Pick<ExchangeSetup, 'tenantId'>): string[] {
  return [
    `$tenant = ${powerShellValue(tenantId)}`,
    "$connections = @(Get-ConnectionInformation -ErrorAction Stop | Where-Object { $_.State -eq 'Connected' -and -not $_.IsEopSession })",
    ...block('if ($connections.Count -ne 1)', [
      "throw 'Connect to Exchange Online first, and to one tenant only: Connect-ExchangeOnline'",
    ]),
    ...block('if ([string]$connections[0].TenantID -ne $tenant)', [
      "throw ('This script is for the tenant ' + $tenant + '. You are connected to ' + $connections[0].TenantID)",
    ]),
  ];
}

/** `$sealers`: they come as one text or as several. */
const arcSealers: readonly string[] = [
  '$listed = @(Get-ArcConfig -ErrorAction Stop | Select-Object -ExpandProperty ArcTrustedSealers)',
  "$sealers = @(($listed -join ',') -split '[,\\s]+' | Where-Object { $_ })",
];

/** `$note`: what our connector remembers behind these words; empty: nothing. */
const noted = (connector: ExchangeObject, words: string): string[] => [
  ...findObject(connector),
  `$words = ${powerShellValue(words)}`,
  "$note = ''",
  ...block('if ($found.Count -eq 1 -and ([string]$found[0].Comment).StartsWith($words))', [
    '$note = ([string]$found[0].Comment).Substring($words.Length)',
  ]),
];

const remember = ({ kind }: ExchangeObject, what: string): string =>
  `Set-${kind} -Identity $name -Comment ${what} -ErrorAction Stop`;

/**
 * PowerShell for two settings of a tenant that were there before the gateway: trusted ARC sealers, and TNEF of the remote domain
 * Default. What is changed is noted in the comments of our connectors, so that what was there can be given back.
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

export const disableTnef = (connector: ExchangeObject): string[] => [
  ...findObject(connector),
  '$before = (Get-RemoteDomain -Identity Default -ErrorAction Stop).TNEFEnabled',
  ...block("if ($before -ne $false -and $PSCmdlet.ShouldProcess('Default', 'Set-RemoteDomain'))", [
    "$was = 'not set'",
    ...block('if ($before)', ["$was = 'on'"]),
    remember(connector, `(${powerShellValue(TNEF_NOTE)} + $was)`),
    'Set-RemoteDomain -Identity Default -TNEFEnabled $false -ErrorAction Stop',
  ]),
];

export const restoreTnef = (connector: ExchangeObject): string[] => [
  ...noted(connector, TNEF_NOTE),
  ...block("if ($note -and $PSCmdlet.ShouldProcess('Default', 'Set-RemoteDomain'))", [
    '$before = $null',
    ...block("if ($note -eq 'on')", ['$before = $true']),
    'Set-RemoteDomain -Identity Default -TNEFEnabled $before -ErrorAction Stop',
    remember(connector, "''"),
  ]),
];
