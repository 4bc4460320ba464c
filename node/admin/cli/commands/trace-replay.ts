/** The result of `sealgate trace ID --replay`. In the API, `asked` lists the evaluated rules. */

import { formatResult } from '#domain/policy/reasons.ts';
import type { Output } from '#node/admin/client/api.ts';
import { formatTime, indent, type Lines, printable } from '../core/output.ts';
import { formatRuleEvaluation } from './policy-explain.ts';

const DIFFERENCES = {
  rule: 'rule',
  result: 'result',
  reasons: 'reasons',
  details: 'details of the copies',
  trace: 'trace',
};

export const formatReplay = ({
  recipients,
  missing,
  silent: unreachableGateways,
}: Output<'decisions.replay'>): Lines => [
  recipients.map((result) => [
    `${result.recipient}: ${formatResult(result)}`,
    `  decided ${formatTime(result.atMs)}${result.gateway && `, record on ${result.gateway}`}, log position ${result.position}, rules from position ${result.ruleBook.position}`,
    result.differences.length === 0
      ? '  replayed: the same decision'
      : '!  replayed: NOT the same decision. This is a bug in the gateway',
    result.differences.map(({ what, before, now }) => [
      `!  ${DIFFERENCES[what]} before: ${printable(before)}`,
      `!  ${DIFFERENCES[what]} now:    ${printable(now)}`,
    ]),
    indent('  ', result.reasons),
    result.asked.map(formatRuleEvaluation),
  ]),
  missing.map((recipient) => `${recipient}: this decision was not recorded, or its record no longer exists`),
  unreachableGateways.map((name) => `!  ${name} is not responding: its records may be missing here.`),
];
