/**
 * The PowerShell script that removes what the Exchange Online setup script created, and nothing else.
 *
 * It works in two steps, because mail may still be in transit: first it stops routing mail to the gateway, and then,
 * with `-Finish`, it removes the return route.
 */
import { block, checkTenant, removeObject, restoreTnef, trustSeals } from './exchange-blocks.ts';
import { connectorsOf, type ExchangeObject, type ExchangeSetup, rulesOf } from './exchange-setup.ts';

const HEAD = [
  '#Requires -Version 5.1',
  '#Requires -Modules ExchangeOnlineManagement',
  '<#',
  '.SYNOPSIS',
  'Disconnects Exchange Online from the Sealgate mail gateway.',
  '.DESCRIPTION',
  'Run Connect-ExchangeOnline first, then run this script to restore the previous routing.',
  'When the gateway has no mail queued for this tenant, run the script again with -Finish.',
  'Use -WhatIf to preview the changes.',
  '.PARAMETER Finish',
  'Also removes the connectors, and restores the tenant settings that were changed.',
  '#>',
  "[CmdletBinding(SupportsShouldProcess = $true, ConfirmImpact = 'Medium')]",
  'param([switch]$Finish)',
];

export function exchangeUndoScript(setup: ExchangeSetup): string {
  const { toGateway, fromGateway, nobodyElse } = connectorsOf(setup);
  const { first, last } = rulesOf(setup);
  const rules = [...last.toReversed(), ...first];
  const isForReturned = ({ settings }: ExchangeObject): boolean => 'HeaderContainsWords' in settings;
  const lines = [
    '',
    '# Check the tenant',
    ...checkTenant(setup),
    '',
    '# Stop routing mail to the gateway',
    ...rules.filter((rule) => !isForReturned(rule)).flatMap(removeObject),
    ...removeObject(nobodyElse),
    '',
    ...block('if (-not $Finish)', [
      ...block('if (-not $WhatIfPreference)', [
        "Write-Output 'The previous routing will be restored within 30 minutes. When the gateway has no mail queued for this tenant, run this script with -Finish.'",
      ]),
      'return',
    ]),
    '',
    '# Restore the tenant settings',
    ...trustSeals(fromGateway, []),
    ...restoreTnef(toGateway),
    '',
    '# Remove the connectors and the rules for mail from the gateway',
    ...rules.filter(isForReturned).flatMap(removeObject),
    ...removeObject(fromGateway),
    ...removeObject(toGateway),
    '',
    ...block('if (-not $WhatIfPreference)', [
      "Write-Output 'Exchange Online is disconnected from the gateway.'",
    ]),
    '',
  ];
  return [...HEAD, ...lines].join('\r\n');
}
