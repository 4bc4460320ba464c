/** Reports what the published rule set or the draft would decide for a test message. */

import { getDirection } from '#domain/policy/facts.ts';
import { describePlan } from '#domain/policy/planning/result-text.ts';
import { formatReason, reason } from '#domain/policy/reasons.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { DryRunFile, DryRunMail } from '#node/mail/pipeline/dry-run/described-mail.ts';
import type { DryRunDecision } from '#node/mail/pipeline/dry-run/results.ts';
import type { DryRuns } from './dry-runs.ts';
import type { RuleSetOwner } from './policy-types.ts';

export interface ExplainRequest extends RuleSetOwner {
  /** Rejects the request if another organisation's rules would apply. */
  readonly isScoped?: boolean;
  readonly mail: DryRunMail | DryRunFile;
  readonly book: 'published' | 'draft';
}

export async function explainMessage(
  deps: ServiceDeps,
  dryRuns: Pick<DryRuns, 'run'>,
  owner: string | null,
  { isScoped = false, mail, book: stage }: ExplainRequest,
): Promise<readonly DryRunDecision[]> {
  const { policy } = deps.models;
  const saved = policy.get(owner);
  const ruleSet = (stage === 'draft' ? saved.draft : (saved.published ?? policy.published))?.book;
  if (!ruleSet) throw new AdminRefusal('unknown', stage === 'draft' ? 'policy.noDraft' : 'policy.noRules');
  const { sizeBytesMax } = { ...deps.settings.receive, ...deps.models.connectionPolicy.limits };
  if ('sizeBytes' in mail && mail.sizeBytes > sizeBytesMax) {
    throw new AdminRefusal('not-allowed', 'policy.messageTooLarge', { max: sizeBytesMax });
  }
  const sender = mail.sender === '' ? '' : parseAddressInput(mail.sender);
  const recipients = [...new Set(mail.recipients.map(parseAddressInput))];
  const isRestricted = isScoped && deps.models.organisations.hasMultiple();
  const outcome = await dryRuns.run({ ...mail, sender, recipients }, { owner, ruleSet, isRestricted });
  const { users } = deps.models;
  if (outcome.kind === 'quarantined') {
    return outcome.recipients.map((recipient) => ({
      recipient,
      direction: getDirection(mail.zone, users.findDomain(recipient) !== null),
      rule: null,
      actions: [],
      reasons: [],
      copies: [],
      ...describePlan({ end: { kind: 'hold', reason: outcome.reason }, copies: [] }),
    }));
  }
  const { author } = outcome;
  // How another organisation would handle the message is confidential.
  if (isScoped && outcome.recipients.some((recipient) => recipient.organisation !== owner))
    throw new AdminRefusal('unknown', 'policy.otherOrganisation');
  return outcome.recipients.map(({ signs, decision }) => {
    if (!signs || author === null || users.mayHaveSeat(author)) return decision;
    return toUnsignedBounce(decision, author);
  });
}

/** A message from a user without a seat cannot be signed. The pipeline would discover this when it looks for signing keys. */
function toUnsignedBounce(decision: DryRunDecision, author: string): DryRunDecision {
  const step = reason('step.notSigned', { cause: reason('cause.noSeat', { address: author }) });
  const end = { kind: 'back-to-sender', failure: 'sender-key-missing', text: '' } as const;
  const result = describePlan({ end, copies: [] });
  return { ...decision, actions: [formatReason(step)], actionCodes: [step], copies: [], ...result };
}
