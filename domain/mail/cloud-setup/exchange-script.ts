/**
 * The PowerShell script that connects Exchange Online to a gateway.
 *
 * It is idempotent: existing objects are updated. Until it is run with `-SwitchOn`, only messages with the test word in
 * their subject are routed through the gateway. `-WhatIf` previews the changes.
 */
import {
  block,
  checkTenant,
  disableTnef,
  removeObject,
  restoreTnef,
  setObject,
  toggleObject,
  trustArcSealers,
} from './exchange-blocks.ts';
import {
  buildConnectors,
  buildTransportRules,
  type ExchangeObject,
  type ExchangeSetup,
  testKeyword,
} from './exchange-setup.ts';
import { powerShellValue } from './powershell-value.ts';

const HEAD = [
  '#Requires -Version 5.1',
  '#Requires -Modules ExchangeOnlineManagement',
  '<#',
  '.SYNOPSIS',
  'Connects Exchange Online to the Sealgate mail gateway.',
  '.DESCRIPTION',
  'Run Connect-ExchangeOnline first.',
  'Run this script with -WhatIf to preview the changes, then without -WhatIf to apply them.',
  'Until you run it with -SwitchOn, only test messages are routed through the gateway. It is safe to run again.',
  'This file contains secrets. Delete it when you are done; the gateway can generate it again.',
  '.PARAMETER SwitchOn',
  'Routes all mail through the gateway. Use it only after the tests have passed.',
  '.PARAMETER SwitchOff',
  'Restores the previous routing. The rules and connectors are kept.',
  '#>',
  "[CmdletBinding(SupportsShouldProcess = $true, ConfirmImpact = 'Medium')]",
  'param([switch]$SwitchOn, [switch]$SwitchOff)',
];

export function exchangeScript(setup: ExchangeSetup): string {
  const { toGateway, fromGateway, rejectBypass } = buildConnectors(setup);
  const { first, last } = buildTransportRules(setup);
  const initiallyDisabled = [...first, ...last, rejectBypass].filter(
    ({ startsDisabled, isDesired }) => startsDisabled && isDesired,
  );
  const deselected = [...first, ...last, rejectBypass].filter(({ isDesired }) => !isDesired);
  const sections: readonly (readonly [string, readonly string[]])[] = [
    ['Check the tenant', [...checkTenant(setup), ...checkAcceptedDomain(setup.certificateName)]],
    ['Connector to the gateway', setObject(toGateway)],
    ['Connector from the gateway', [...setObject(fromGateway), ...CHECK_INBOUND_ENABLED]],
    ['Trusted ARC sealers', trustArcSealers(fromGateway, setup.arcDomains)],
    [
      'TNEF (winmail.dat) setting of the Default remote domain',
      setup.choices.noTnef ? disableTnef(toGateway) : restoreTnef(toGateway),
    ],
    ['Reject mail that bypasses the gateway', rejectBypass.isDesired ? setObject(rejectBypass) : []],
    ['Remove options that are no longer selected', deselected.flatMap(removeObject)],
    [
      'Rules that run before all others',
      first.filter(isSelected).flatMap((rule, position) => setObject(rule, position)),
    ],
    [
      'Rules that run after all others',
      [...READ_LAST_PRIORITY, ...last.filter(isSelected).flatMap((rule) => setObject(rule, 'end'))],
    ],
    ['Warn about existing rules that stop rule processing', warnAboutStoppingRules(setup)],
    ['Enable or disable routing through the gateway', switchCommands(initiallyDisabled)],
  ];
  const body = sections.flatMap(([title, lines]) => (lines.length > 0 ? ['', `# ${title}`, ...lines] : []));
  return [...HEAD, ...body, '', ...closingMessages(setup), ''].join('\r\n');
}

const isSelected = ({ isDesired }: ExchangeObject): boolean => isDesired;

const checkAcceptedDomain = (name: string): string[] => [
  `$certificate = ${powerShellValue(name)}`,
  '$accepted = @(Get-AcceptedDomain -ResultSize Unlimited -ErrorAction Stop | Where-Object { [string]$_.DomainName -eq $certificate })',
  ...block('if ($accepted.Count -eq 0)', [
    "throw ('Add the domain ' + $certificate + ' to your tenant first, under Settings > Domains at admin.microsoft.com.')",
  ]),
];

const CHECK_INBOUND_ENABLED = [
  '$enabled = @(Get-InboundConnector -ResultSize Unlimited -ErrorAction Stop | Where-Object { $_.Name -eq $name -and $_.Enabled })',
  ...block('if ($enabled.Count -eq 0 -and -not $WhatIfPreference)', [
    "Write-Warning ('The connector ' + $name + ' is disabled. Ask Microsoft Support to enable it. The Sealgate admin UI provides a template for the request.')",
  ]),
];

const READ_LAST_PRIORITY = ['$end = @(Get-TransportRule -ResultSize Unlimited -ErrorAction Stop).Count - 1'];

/** Warns about tenant rules that stop rule processing, because the mail they match would leave unprotected. */
const warnAboutStoppingRules = ({ name }: ExchangeSetup): string[] => [
  `$rulePrefix = ${powerShellValue(`Sealgate ${name}: `)}`,
  "$stopping = @(Get-TransportRule -ResultSize Unlimited -ErrorAction Stop | Where-Object { $_.State -eq 'Enabled' -and $_.StopRuleProcessing -and -not $_.Name.StartsWith($rulePrefix) })",
  ...block('foreach ($rule in $stopping)', [
    "Write-Warning ('Mail that matches the rule ' + $rule.Name + ' does not reach the gateway, because that rule stops rule processing.')",
  ]),
];

function switchCommands(initiallyDisabled: readonly ExchangeObject[]): string[] {
  return [
    ...block('if ($SwitchOn -and $SwitchOff)', ["throw '-SwitchOn and -SwitchOff cannot be used together.'"]),
    ...block('if ($SwitchOn)', [
      ...block('if ($enabled.Count -eq 0)', [
        "throw 'Routing was not enabled: the connector from the gateway is disabled, so mail would be lost.'",
      ]),
      ...initiallyDisabled.flatMap((object) => toggleObject(object, { isEnabled: true })),
    ]),
    ...block(
      'if ($SwitchOff)',
      initiallyDisabled.toReversed().flatMap((object) => toggleObject(object, { isEnabled: false })),
    ),
  ];
}

const closingMessages = (setup: ExchangeSetup): string[] =>
  block('if (-not $WhatIfPreference)', [
    ...block('if ($SwitchOn)', [
      "Write-Output 'Routing through the gateway is enabled. Rule changes can take up to 30 minutes to take effect.'",
    ]),
    ...block('elseif ($SwitchOff)', [
      "Write-Output 'Routing through the gateway is disabled. Rule changes can take up to 30 minutes to take effect.'",
    ]),
    ...block('else', [
      `Write-Output 'Done. Within 30 minutes, mail with ${testKeyword(setup)} in the subject will be routed through the gateway.'`,
    ]),
  ]);
