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
  'Takes away what connects Exchange Online with the mail gateway Sealgate.',
  '.DESCRIPTION',
  'First: Connect-ExchangeOnline',
  'Then:  run this script. Mail takes its old way again.',
  'Last:  when no mail for this tenant waits in the gateway, run it with -Finish.',
  'With -WhatIf it shows what it would do.',
  '.PARAMETER Finish',
  'Takes away the way back too, and gives back the settings that were changed.',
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
    '# Is this the right tenant?',
    ...checkTenant(setup),
    '',
    '# No more mail comes to the gateway',
    ...rules.filter((rule) => !isForReturned(rule)).flatMap(removeObject),
    ...removeObject(nobodyElse),
    '',
    ...block('if (-not $Finish)', [
      ...block('if (-not $WhatIfPreference)', [
        "Write-Output 'Mail takes its old way again, after up to 30 minutes. When no mail for this tenant waits in the gateway, run this script with -Finish.'",
      ]),
      'return',
    ]),
    '',
    '# What was changed beside',
    ...trustSeals(fromGateway, []),
    ...restoreTnef(toGateway),
    '',
    '# The way back, and what cleaned the mail that came on it',
    ...rules.filter(isForReturned).flatMap(removeObject),
    ...removeObject(fromGateway),
    ...removeObject(toGateway),
    '',
    ...block('if (-not $WhatIfPreference)', ["Write-Output 'All taken away.'"]),
    '',
  ];
  return [...HEAD, ...lines].join('\r\n');
}
