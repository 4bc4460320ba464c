/**
 * The PowerShell script that removes what the Exchange Online setup script created, and nothing else.
 *
 * It works in two steps, because mail may still be in transit: first it stops routing mail to the gateway, and then,
 * with `-Finish`, it removes the return route.
 */
import { block, checkTenant, removeObject, restoreTnef, trustArcSealers } from './exchange-blocks.ts';
import {
  buildConnectors,
  buildTransportRules,
  type ExchangeObject,
  type ExchangeSetup,
} from './exchange-setup.ts';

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
  const { toGateway, fromGateway, rejectBypass } = buildConnectors(setup);
  const { first, last } = buildTransportRules(setup);
  const rules = [...last.toReversed(), ...first];
  const isReturnRule = ({ settings }: ExchangeObject): boolean => 'HeaderContainsWords' in settings;
  const lines = [
    '',
    '# Check the tenant',
    ...checkTenant(setup),
    '',
    '# Stop routing mail to the gateway',
    ...rules.filter((rule) => !isReturnRule(rule)).flatMap(removeObject),
    ...removeObject(rejectBypass),
    '',
    ...block('if (-not $Finish)', [
      ...block('if (-not $WhatIfPreference)', [
        "Write-Output 'The previous routing will be restored within 30 minutes. When the gateway has no mail queued for this tenant, run this script with -Finish.'",
      ]),
      'return',
    ]),
    '',
    '# Restore the tenant settings',
    ...trustArcSealers(fromGateway, []),
    ...restoreTnef(toGateway),
    '',
    '# Remove the connectors and the rules for mail from the gateway',
    ...rules.filter(isReturnRule).flatMap(removeObject),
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
