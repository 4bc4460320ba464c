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
  switchObject,
  trustSeals,
} from './exchange-blocks.ts';
import {
  connectorsOf,
  type ExchangeObject,
  type ExchangeSetup,
  rulesOf,
  testWord,
} from './exchange-setup.ts';
import { powerShellValue } from './powershell-value.ts';

const HEAD = [
  '#Requires -Version 5.1',
  '#Requires -Modules ExchangeOnlineManagement',
  '<#',
  '.SYNOPSIS',
  'Connects Exchange Online with the mail gateway Sealgate.',
  '.DESCRIPTION',
  'First: Connect-ExchangeOnline',
  'Then:  run this script with -WhatIf to see what it would do, and without to do it.',
  'Until you run it with -SwitchOn, only test mails take the new way. It can run again at any time.',
  'This file holds secret words. Delete it when you are done; the gateway writes it again.',
  '.PARAMETER SwitchOn',
  'From now on all mail takes the way over the gateway. Only when the tests have passed.',
  '.PARAMETER SwitchOff',
  'All mail takes its old way again. What was made stays, disabled.',
  '#>',
  "[CmdletBinding(SupportsShouldProcess = $true, ConfirmImpact = 'Medium')]",
  'param([switch]$SwitchOn, [switch]$SwitchOff)',
];

export function exchangeScript(setup: ExchangeSetup): string {
  const { toGateway, fromGateway, nobodyElse } = connectorsOf(setup);
  const { first, last } = rulesOf(setup);
  const waiting = [...first, ...last, nobodyElse].filter(({ waits, wanted }) => waits && wanted);
  const unwanted = [...first, ...last, nobodyElse].filter(({ wanted }) => !wanted);
  const sections: readonly (readonly [string, readonly string[]])[] = [
    ['Is this the right tenant?', [...checkTenant(setup), ...acceptedDomain(setup.certificateName)]],
    ['The way to the gateway', setObject(toGateway)],
    ['The way back', [...setObject(fromGateway), ...isEnabled]],
    ['Results of the gateway that Exchange Online believes', trustSeals(fromGateway, setup.arcDomains)],
    ['No winmail.dat', setup.choices.noTnef ? disableTnef(toGateway) : restoreTnef(toGateway)],
    ['Refuses mail that goes around the gateway', nobodyElse.wanted ? setObject(nobodyElse) : []],
    ['What was chosen before and is not now', unwanted.flatMap(removeObject)],
    ['Rules before all others', first.filter(isWanted).flatMap((rule, place) => setObject(rule, place))],
    [
      'Rules behind all others',
      [...lastPriority, ...last.filter(isWanted).flatMap((rule) => setObject(rule, 'end'))],
    ],
    ['Rules of yours that end the processing before', rulesThatStop(setup)],
    ['On and off', switchCommands(waiting)],
  ];
  const body = sections.flatMap(([title, lines]) => (lines.length > 0 ? ['', `# ${title}`, ...lines] : []));
  return [...HEAD, ...body, '', ...closingMessages(setup), ''].join('\r\n');
}

const isWanted = ({ wanted }: ExchangeObject): boolean => wanted;

const acceptedDomain = (name: string): string[] => [
  `$certificate = ${powerShellValue(name)}`,
  '$accepted = @(Get-AcceptedDomain -ResultSize Unlimited -ErrorAction Stop | Where-Object { [string]$_.DomainName -eq $certificate })',
  ...block('if ($accepted.Count -eq 0)', [
    "throw ('Add the domain ' + $certificate + ' to your tenant first: admin.microsoft.com, Settings, Domains')",
  ]),
];

const isEnabled = [
  '$back = @(Get-InboundConnector -ResultSize Unlimited -ErrorAction Stop | Where-Object { $_.Name -eq $name -and $_.Enabled })',
  ...block('if ($back.Count -eq 0 -and -not $WhatIfPreference)', [
    "Write-Warning ('The connector ' + $name + ' is disabled. Ask Microsoft Support to enable it: the page of the gateway has a text for the request.')",
  ]),
];

const lastPriority = ['$end = @(Get-TransportRule -ResultSize Unlimited -ErrorAction Stop).Count - 1'];

/** Warns about tenant rules that stop rule processing, because the mail they match would leave unprotected. */
const rulesThatStop = ({ name }: ExchangeSetup): string[] => [
  `$ours = ${powerShellValue(`Sealgate ${name}: `)}`,
  "$stopping = @(Get-TransportRule -ResultSize Unlimited -ErrorAction Stop | Where-Object { $_.State -eq 'Enabled' -and $_.StopRuleProcessing -and -not $_.Name.StartsWith($ours) })",
  ...block('foreach ($rule in $stopping)', [
    "Write-Warning ('Mail to which the rule ' + $rule.Name + ' applies does not reach the gateway, since this rule ends the processing.')",
  ]),
];

function switchCommands(waiting: readonly ExchangeObject[]): string[] {
  return [
    ...block('if ($SwitchOn -and $SwitchOff)', ["throw 'Either -SwitchOn or -SwitchOff'"]),
    ...block('if ($SwitchOn)', [
      ...block('if ($back.Count -eq 0)', [
        "throw 'Not switched on: the connector for the way back is disabled, so that mail would be lost on its way.'",
      ]),
      ...waiting.flatMap((item) => switchObject(item, true)),
    ]),
    ...block(
      'if ($SwitchOff)',
      waiting.toReversed().flatMap((item) => switchObject(item, false)),
    ),
  ];
}

const closingMessages = (setup: ExchangeSetup): string[] =>
  block('if (-not $WhatIfPreference)', [
    ...block('if ($SwitchOn)', ["Write-Output 'Switched on. Changed rules can take 30 minutes to count.'"]),
    ...block('elseif ($SwitchOff)', [
      "Write-Output 'Switched off. Changed rules can take 30 minutes to count.'",
    ]),
    ...block('else', [
      `Write-Output 'Done. In up to 30 minutes, mail with the word ${testWord(setup)} in its subject takes the new way.'`,
    ]),
  ]);
