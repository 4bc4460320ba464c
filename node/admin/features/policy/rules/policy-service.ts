/** The rule book of the management: state, draft, publication, dry run */

import { directionOf } from '#domain/policy/facts.ts';
import { formatReason, reason } from '#domain/policy/reasons.ts';
import { type RuleBookCommand, ruleBookDecider, ruleBookStream } from '#domain/policy/rule-book-record.ts';
import { withConsent } from '#node/admin/features/access/approvals/require-approval.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { knownOrganisation } from '#node/admin/server/api/known-organisation.ts';
import { type PortParts, perform } from '#node/admin/server/api/service-deps.ts';
import type { SavedRuleBook } from '#projections/policy.ts';
import type { DryRuns } from './dry-runs.ts';
import type { PolicyPort } from './policy-types.ts';
import { describePlan } from './result-text.ts';
import { ruleBookAt } from './rule-set-at.ts';

export function policyPort(parts: PortParts, dryRuns: Pick<DryRuns, 'run'>): PolicyPort {
  const { policy } = parts.models;
  const known = (organisation: string | undefined): string | null =>
    organisation === undefined ? null : knownOrganisation(parts.models, organisation);
  /** The stream of the book, if nobody has changed it since `version`. */
  const unchanged = (organisation: string | undefined, version: number): string => {
    const owner = known(organisation);
    if (version !== policy.of(owner).version) {
      throw new AdminRefusal(
        'conflict',
        'Somebody else has changed the rules meanwhile. Look at them again.',
      );
    }
    return ruleBookStream(owner);
  };
  const putIntoForce = async (
    { organisation, version }: { organisation?: string | undefined; version: number },
    command: RuleBookCommand,
    by: Actor,
  ): Promise<void> => {
    const stream = unchanged(organisation, version);
    const saved = policy.of(known(organisation));
    // A draft that is saved while the approval is looked up is not the approved one.
    const exact = { ...command, seen: saved.draft?.savedAtMs };
    const carryOut = () => perform(parts, ruleBookDecider, stream, exact, by);
    const about = consentAbout(command, saved);
    if (about === null) await carryOut();
    else {
      const deed = {
        about: { ...about, ...(organisation && { organisation }) },
        exactly: { stream, version },
      };
      await withConsent(parts, { act: 'publish-rules', ...deed }, by, carryOut);
    }
  };
  return {
    async state({ organisation } = {}) {
      const owner = known(organisation);
      const { published: own, draft, version, before } = policy.of(owner);
      const published = own ?? policy.published;
      return {
        ...(own === null && owner !== null && { isCommon: true }),
        published: published && { ...published, position: published.position.toString() },
        draft,
        version,
        canUndo: before !== null,
      };
    },
    async saveDraft({ organisation, book, version }, by) {
      const stream = unchanged(organisation, version);
      const command = { type: 'SaveRuleBookDraft' as const, book, at: by.atMs };
      await perform(parts, ruleBookDecider, stream, command, by);
    },
    async discardDraft({ organisation, version }, by) {
      const stream = unchanged(organisation, version);
      await perform(parts, ruleBookDecider, stream, { type: 'DiscardRuleBookDraft', at: by.atMs }, by);
    },
    async publish({ organisation, version }, by) {
      await putIntoForce({ organisation, version }, { type: 'PublishRuleBookDraft', at: by.atMs }, by);
    },
    async schedule({ fromMs, ...request }, by) {
      await putIntoForce(request, { type: 'ScheduleRuleBookDraft', from: fromMs, at: by.atMs }, by);
    },
    async before({ organisation }) {
      const { before } = policy.of(known(organisation));
      return before === null ? null : ruleBookAt(parts.ledger, before.toString());
    },
    async undo(request, by) {
      await putIntoForce(request, { type: 'UndoRuleBook', at: by.atMs }, by);
    },
    explain: (request) => explain(parts, dryRuns, known(request.organisation), request),
  };
}

/** What the second person is told. Null: nothing comes into force by it, or it will be refused anyway. */
function consentAbout(
  command: RuleBookCommand,
  { draft, before, version }: SavedRuleBook,
): Record<string, string> | null {
  if (command.type === 'UndoRuleBook')
    return before === null || draft?.schedule ? null : { rulesBefore: String(before) };
  if (draft === null) return null;
  if (command.type !== 'ScheduleRuleBookDraft') return { draft: String(version) };
  const { from, at } = command;
  return from === null || from <= at ? null : { draft: String(version), from: new Date(from).toISOString() };
}

async function explain(
  parts: PortParts,
  dryRuns: Pick<DryRuns, 'run'>,
  owner: string | null,
  { isScoped = false, mail, book }: Parameters<PolicyPort['explain']>[0],
): ReturnType<PolicyPort['explain']> {
  const { policy } = parts.models;
  const saved = policy.of(owner);
  const chosen = (book === 'draft' ? saved.draft : (saved.published ?? policy.published))?.book;
  if (!chosen)
    throw new AdminRefusal('unknown', book === 'draft' ? 'There is no draft.' : 'There are no rules.');
  const { sizeBytesMax } = { ...parts.settings.receive, ...parts.models.door.limits };
  if ('sizeBytes' in mail && mail.sizeBytes > sizeBytesMax) {
    const most = `The gateway takes mails up to ${sizeBytesMax} octets.`;
    throw new AdminRefusal('not-allowed', most);
  }
  const sender = mail.sender === '' ? '' : addressOf(mail.sender);
  const recipients = [...new Set(mail.recipients.map(addressOf))];
  const end = await dryRuns.run({ ...mail, sender, recipients }, { owner, book: chosen });
  const { people } = parts.models;
  if (end.kind === 'held') {
    return end.recipients.map((recipient) => ({
      recipient,
      direction: directionOf(mail.zone, people.domainOf(recipient) !== null),
      ...{ rule: null, actions: [], reasons: [], copies: [] },
      ...describePlan({ end: { kind: 'hold', reason: end.reason }, copies: [] }),
    }));
  }
  const { author } = end;
  // What another organisation would do with the mail is nobody else's business.
  if (isScoped && end.recipients.some((one) => one.organisation !== owner))
    throw new AdminRefusal('unknown', 'The rules of your organisation do not decide about this mail.');
  return end.recipients.map(({ signs, told }) => {
    if (!signs || author === null || people.mayHaveSeat(author)) return told;
    // As the mail line finds it out when it looks for keys to sign with.
    const step = reason('step.notSigned', { cause: reason('cause.noSeat', { address: author }) });
    const result = describePlan({
      end: { kind: 'back-to-sender', failure: 'sender-key-missing', text: '' },
      copies: [],
    });
    return { ...told, actions: [formatReason(step)], actionCodes: [step], copies: [], ...result };
  });
}
