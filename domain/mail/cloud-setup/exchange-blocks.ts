/** Pieces of PowerShell that the script for Exchange Online and the one that undoes it are made of. */
import type { ExchangeObject, ExchangeSetup, Settings } from './exchange-setup.ts';
import { powerShellValue, splatted } from './powershell-value.ts';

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
export function findIt({ kind, name }: Pick<ExchangeObject, 'kind' | 'name'>): string[] {
  const scoped = kind === 'OutboundConnector' ? ' -IsTransportRuleScoped $true' : '';
  return [
    `$name = ${powerShellValue(name)}`,
    `$found = @(Get-${kind}${scoped} -ResultSize Unlimited -ErrorAction Stop | Where-Object { $_.Name -eq $name })`,
  ];
}

/** Made when it is not there, brought up to date when it is. A rule at the `end` comes behind those that were made since. */
export function setIt(object: ExchangeObject, place?: number | 'end'): string[] {
  const { kind, settings, waits } = object;
  const order: Settings = typeof place === 'number' ? { Priority: place } : {};
  return [
    ...findIt(object),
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

export function removeIt(object: Pick<ExchangeObject, 'kind' | 'name'>): string[] {
  return [
    ...findIt(object),
    ...block(`if ($found.Count -eq 1 -and $PSCmdlet.ShouldProcess($name, 'Remove-${object.kind}'))`, [
      `Remove-${object.kind} -Identity $name -Confirm:$false -ErrorAction Stop`,
    ]),
  ];
}

export function switchIt(object: ExchangeObject, on: boolean): string[] {
  const { kind } = object;
  const verb = on ? 'Enable' : 'Disable';
  const command =
    kind === 'TransportRule'
      ? `${verb}-TransportRule -Identity $name -Confirm:$false -ErrorAction Stop`
      : `Set-${kind} -Identity $name -Enabled ${powerShellValue(on)} -ErrorAction Stop`;
  return [
    ...findIt(object),
    ...block(`if ($found.Count -eq 1 -and $PSCmdlet.ShouldProcess($name, '${verb}'))`, [command]),
  ];
}

const assigned = (variable: string, [first = '', ...lines]: readonly string[]): string[] => [
  `${variable} = ${first}`,
  ...lines,
];

/** Nothing is changed in a tenant that was not meant. */
export function rightTenant({ tenantId }: Pick<ExchangeSetup, 'tenantId'>): string[] {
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
