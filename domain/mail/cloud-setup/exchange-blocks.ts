/** PowerShell fragments shared by the Exchange Online setup script and its undo script. */

import type { ExchangeObject, ExchangeSetup, Settings } from './exchange-setup.ts';
import { formatSplat, powerShellValue } from './powershell-value.ts';

const ARC_NOTE = 'Trusted ARC sealers that Sealgate added: ';
const TNEF_NOTE = 'Before Sealgate, TNEFEnabled of the remote domain Default was: ';

const indent = (lines: readonly string[]): string[] => lines.map((line) => (line ? `    ${line}` : line));

export const block = (head: string, lines: readonly string[]): string[] => [
  `${head} {`,
  ...indent(lines),
  '}',
];

/**
 * Sets `$found` to this one object, or to an empty list.
 *
 * Given a name that does not exist, `Get-TransportRule` returns all of the tenant's rules. `Get-OutboundConnector`
 * omits rule-scoped connectors unless they are requested explicitly.
 */
function findObject({ kind, name }: Pick<ExchangeObject, 'kind' | 'name'>): string[] {
  const scopeParameter = kind === 'OutboundConnector' ? ' -IsTransportRuleScoped $true' : '';
  return [
    `$name = ${powerShellValue(name)}`,
    `$found = @(Get-${kind}${scopeParameter} -ResultSize Unlimited -ErrorAction Stop | Where-Object { $_.Name -eq $name })`,
  ];
}

/** Creates the object, or updates it if it exists. A rule placed at the `end` is moved after any rules created since. */
export function setObject(object: ExchangeObject, position?: number | 'end'): string[] {
  const { kind, settings, startsDisabled } = object;
  const order: Settings = typeof position === 'number' ? { Priority: position } : {};
  return [
    ...findObject(object),
    ...assign('$settings', formatSplat({ ...settings, ...order })),
    ...block('if ($found.Count -eq 0)', [
      ...block(`if ($PSCmdlet.ShouldProcess($name, 'New-${kind}'))`, [
        `New-${kind} -Name $name @settings -Enabled ${powerShellValue(!startsDisabled)} -ErrorAction Stop | Out-Null`,
      ]),
    ]),
    ...block(`elseif ($PSCmdlet.ShouldProcess($name, 'Set-${kind}'))`, [
      `Set-${kind} -Identity $name @settings${position === 'end' ? ' -Priority $end' : ''} -ErrorAction Stop`,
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

export function toggleObject(object: ExchangeObject, { isEnabled }: { isEnabled: boolean }): string[] {
  const { kind } = object;
  const verb = isEnabled ? 'Enable' : 'Disable';
  const command =
    kind === 'TransportRule'
      ? `${verb}-TransportRule -Identity $name -Confirm:$false -ErrorAction Stop`
      : `Set-${kind} -Identity $name -Enabled ${powerShellValue(isEnabled)} -ErrorAction Stop`;
  return [
    ...findObject(object),
    ...block(`if ($found.Count -eq 1 -and $PSCmdlet.ShouldProcess($name, '${verb}'))`, [command]),
  ];
}

const assign = (variable: string, [first = '', ...lines]: readonly string[]): string[] => [
  `${variable} = ${first}`,
  ...lines,
];

/** Stops the script if it is connected to the wrong tenant. */
export function checkTenant({ tenantId }: Pick<ExchangeSetup, 'tenantId'>): string[] {
  return [
    `$tenant = ${powerShellValue(tenantId)}`,
    "$connections = @(Get-ConnectionInformation -ErrorAction Stop | Where-Object { $_.State -eq 'Connected' -and -not $_.IsEopSession })",
    ...block('if ($connections.Count -ne 1)', [
      "throw 'This script requires exactly one Exchange Online connection. Run Connect-ExchangeOnline first.'",
    ]),
    ...block('if ([string]$connections[0].TenantID -ne $tenant)', [
      "throw ('This script is for the tenant ' + $tenant + ', but you are connected to ' + $connections[0].TenantID)",
    ]),
  ];
}

/** Sets `$sealers`. Exchange returns them as either one string or several. */
const READ_ARC_SEALERS: readonly string[] = [
  '$listed = @(Get-ArcConfig -ErrorAction Stop | Select-Object -ExpandProperty ArcTrustedSealers)',
  "$sealers = @(($listed -join ',') -split '[,\\s]+' | Where-Object { $_ })",
];

/** Sets `$note` to the text that follows this prefix in our connector's comment, or to an empty string. */
const readNote = (connector: ExchangeObject, prefix: string): string[] => [
  ...findObject(connector),
  `$prefix = ${powerShellValue(prefix)}`,
  "$note = ''",
  ...block('if ($found.Count -eq 1 -and ([string]$found[0].Comment).StartsWith($prefix))', [
    '$note = ([string]$found[0].Comment).Substring($prefix.Length)',
  ]),
];

const writeNote = ({ kind }: ExchangeObject, expression: string): string =>
  `Set-${kind} -Identity $name -Comment ${expression} -ErrorAction Stop`;

/**
 * Makes exactly these of the gateway's domains trusted ARC sealers. Sealers that were trusted before are left alone.
 *
 * Trusted ARC sealers and the TNEF option of the Default remote domain are existing tenant settings, so changes to them
 * are recorded in our connectors' comments, from which the undo script restores them. The record is written both before
 * and after the change, so that it is complete even if a command fails in between.
 */
export const trustArcSealers = (connector: ExchangeObject, domains: readonly string[]): string[] => [
  ...readNote(connector, ARC_NOTE),
  `$desired = ${powerShellValue(domains)}`,
  "$added = @($note -split ',' | Where-Object { $_ })",
  ...READ_ARC_SEALERS,
  '$missing = @($desired | Where-Object { $sealers -notcontains $_ })',
  '$others = @($sealers | Where-Object { $added -notcontains $_ -or $desired -contains $_ })',
  ...block(
    "if (($missing.Count -gt 0 -or $others.Count -lt $sealers.Count) -and $PSCmdlet.ShouldProcess('trusted ARC sealers', 'Set-ArcConfig'))",
    [
      writeNote(connector, "($prefix + (@($added + $missing) -join ','))"),
      '$trusted = @($others + $missing)',
      ...block('if ($trusted.Count -eq 0)', ["$trusted = ' '"]), // This is how an empty list is written.
      'Set-ArcConfig -Identity Default -ArcTrustedSealers $trusted -ErrorAction Stop',
      '$retained = @($added | Where-Object { $desired -contains $_ })',
      writeNote(connector, "($prefix + (@($retained + $missing) -join ','))"),
    ],
  ),
];

export const disableTnef = (connector: ExchangeObject): string[] => [
  ...findObject(connector),
  '$before = (Get-RemoteDomain -Identity Default -ErrorAction Stop).TNEFEnabled',
  ...block("if ($before -ne $false -and $PSCmdlet.ShouldProcess('Default', 'Set-RemoteDomain'))", [
    "$previous = 'not set'",
    ...block('if ($before)', ["$previous = 'on'"]),
    writeNote(connector, `(${powerShellValue(TNEF_NOTE)} + $previous)`),
    'Set-RemoteDomain -Identity Default -TNEFEnabled $false -ErrorAction Stop',
  ]),
];

export const restoreTnef = (connector: ExchangeObject): string[] => [
  ...readNote(connector, TNEF_NOTE),
  ...block("if ($note -and $PSCmdlet.ShouldProcess('Default', 'Set-RemoteDomain'))", [
    '$before = $null',
    ...block("if ($note -eq 'on')", ['$before = $true']),
    'Set-RemoteDomain -Identity Default -TNEFEnabled $before -ErrorAction Stop',
    writeNote(connector, "''"),
  ]),
];
