/** Replays of decisions, and the draft tried on old mail: from the records of all gateways, and the rule books in the log. */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import { decisionIn } from '#domain/policy/decision-record.ts';
import type { RuleBook } from '#domain/policy/rule-book.ts';
import type { AllTraces, AskGateways } from '#node/admin/features/mail/messages/cluster-traces.ts';
import type { MailTrace } from '#node/admin/features/mail/messages/trace-model.ts';
import { MOMENTS_MAX } from '#node/admin/features/mail/messages/trace-query.ts';
import type { LookRecord } from '#node/admin/features/mail/messages/trace-records.ts';
import type { RecordReader } from '#node/admin/features/policy/records/record-reader.ts';
import { ruleBookAt } from '#node/admin/features/policy/rules/rule-set-at.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { PortParts } from '#node/admin/server/api/service-deps.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import type { DecisionsPort } from './decisions-types.ts';
import { allTrials } from './merge-trials.ts';

const FIND_MS = 10_000; // A few files are opened.
const COMPARE_MS = 60_000;

interface DecisionsParts extends Pick<PortParts, 'ledger' | 'models' | 'settings'> {
  readonly ask: AskGateways;
  readonly traces: Pick<AllTraces, 'get'>;
  readonly reader: RecordReader;
  readonly journal: Pick<Journal, 'write'>;
  readonly nowMs: () => number;
}

export function decisionsPort(parts: DecisionsParts): DecisionsPort {
  return {
    async replay({ spoolId }, by) {
      const { mail } = await parts.traces.get(spoolId);
      if (!mail) throw new AdminRefusal('unknown', 'No mail with this id is known.');
      if (!mail.decision) throw new AdminRefusal('not-allowed', 'Nothing is decided about this mail yet.');
      const { found, silent } = await recordsOf(mail, parts.ask);
      const look = { event: 'replayed', atMs: by.atMs, spoolId, by: by.actor } satisfies LookRecord;
      parts.journal.write(look);
      const books = new Map<string, RuleBook>();
      const decisions = [];
      const gateways = new Map<string, string>();
      for (const { record, positions, gateway, recipients } of latest(found)) {
        const traced = mail.decision.recipients.filter(({ recipient }) => recipients.includes(recipient));
        if (traced.length === 0) continue;
        for (const position of positions)
          if (!books.has(position)) books.set(position, await ruleBookAt(parts.ledger, position));
        for (const { recipient } of traced) gateways.set(recipient, gateway);
        decisions.push({ record, traced });
      }
      const replayed = decisions.length === 0 ? [] : await parts.reader.ask('replay', { books, decisions });
      return {
        spoolId,
        recipients: replayed.map((one) => ({ ...one, gateway: gateways.get(one.recipient) ?? '' })),
        missing: mail.decision.recipients
          .map(({ recipient }) => recipient)
          .filter((recipient) => !replayed.some((one) => one.recipient === recipient)),
        silent,
      };
    },
    async compare({ mailsMax, days }) {
      const { published, draft, version } = parts.models.policy;
      if (!published || !draft) throw new AdminRefusal('unknown', 'There is no draft.');
      const sinceMs = parts.nowMs() - days * DAY_MS;
      const answers = await parts.ask({ ask: 'try-draft', version, mailsMax, sinceMs }, COMPARE_MS);
      const tried = answers.map(({ name, sources }) => ({ name, mails: sources?.[0]?.tried }));
      return {
        ...allTrials(
          tried.flatMap(({ mails }) => mails ?? []),
          mailsMax,
        ),
        silent: tried.filter(({ mails }) => !mails).map(({ name }) => name),
        keptDays: parts.settings.protect.decisionsKeptDays,
      };
    },
  };
}

interface FoundRecord {
  readonly record: string;
  readonly atMs: number;
  /** Of its rule books. */
  readonly positions: readonly string[];
  readonly gateway: string;
  readonly recipients: readonly string[];
}

async function recordsOf(
  { spoolId, atMs, decision }: MailTrace,
  ask: AskGateways,
): Promise<{ found: FoundRecord[]; silent: string[] }> {
  // What was held is decided again when somebody releases it.
  const acts = decision?.recipients.flatMap((recipient) => recipient.acts.map((act) => act.atMs)) ?? [];
  const aroundMs = [...new Set([atMs, decision?.atMs ?? atMs, ...acts])].slice(0, MOMENTS_MAX);
  const answers = await ask({ ask: 'decisions', spoolId, aroundMs }, FIND_MS);
  const isAlone = answers.length === 1;
  const found = answers.flatMap(({ name, sources }) =>
    (sources ?? []).flatMap(({ records = [] }) =>
      records.map((record): FoundRecord => {
        const { atMs: decidedMs, ruleBooks, view } = decisionIn(record);
        const recipients = view.recipients.map(({ address }) => address);
        const gateway = isAlone ? '' : name;
        const positions = [...new Set(ruleBooks.map(({ position }) => position))];
        return { record, atMs: decidedMs, positions, gateway, recipients };
      }),
    ),
  );
  return { found, silent: answers.filter(({ sources }) => sources === null).map(({ name }) => name) };
}

/** Each recipient with the newest decision about him, as the trace has it. */
function latest(found: readonly FoundRecord[]): FoundRecord[] {
  const taken = new Set<string>();
  return found
    .toSorted((a, b) => b.atMs - a.atMs)
    .map((one) => {
      const recipients = one.recipients.filter((recipient) => !taken.has(recipient));
      for (const recipient of recipients) taken.add(recipient);
      return { ...one, recipients };
    });
}
