/** Stage `plan`: applies the rules, then handles messages that must wait or that the gateway answers itself. */

import { removeCommands } from '#domain/formats/mime/subject.ts';
import type { Zone } from '#domain/formats/smtp/envelope.ts';
import type { DecryptedMail, OutgoingNotice, PlannedMail } from '#domain/mail/stages.ts';
import type { DecisionRecord } from '#domain/policy/planning/decision-record.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { methodName, type Reason, reason } from '#domain/policy/reasons.ts';
import type { PolicyContext, PolicySnapshot } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { decideWithScan } from '#node/mail/pipeline/scan/scan.ts';
import { digestList } from '#node/mail/questions/confirmation-codes.ts';
import { respondToChallenge } from './acme-challenge.ts';
import { keepQuarantined } from './adopted-message.ts';
import { replaceBrowserBounce } from './browser-bounce.ts';
import { decideWithRecipientChecks } from './check-recipients.ts';
import { decideMessage } from './decide.ts';
import { bounceRejectedReset } from './password-reset.ts';
import { waitForCorrespondents, waitForDirectory, waitForLookups } from './pending-lookups.ts';
import { handleRecall } from './recall.ts';
import { withSizeFacts } from './size-facts.ts';
import { withTlsFacts } from './tls-facts.ts';

interface PlanResult {
  readonly mail: PlannedMail;
  /** Replies to ACME challenges, and bounces that replace the mail server's. */
  readonly notices: readonly OutgoingNotice[];
  /** The decision record; null if none is kept. */
  readonly record: DecisionRecord | null;
}

/** Throws if the message has to wait in the spool for a directory, a key lookup, the history of correspondents or a virus scanner. */
export async function planDelivery(
  message: DecryptedMail,
  policyContext: PolicyContext<PolicySnapshot>,
  ports: PipelinePorts,
): Promise<PlanResult> {
  const { session, releasedAtMs } = message.header;
  const withSizes = await withSizeFacts(message, policyContext, ports.callMain);
  const decide = (mail: DecryptedMail) => decideMessage(mail, policyContext, ports.settings.recordsDecisions);
  const withTls = await withTlsFacts(withSizes, policyContext, ports);
  const checked = await decideWithRecipientChecks(withTls, decide, policyContext, ports);
  const decided = await decideWithScan(checked.mail, decide, ports, checked.decision);
  const bounce = await replaceBrowserBounce(message, decided.plans, ports);
  let plans = keepQuarantined(bounce.plans, ports.progressEntries);
  const { clockUncertainty, clockSlackMs = 0 } = policyContext.facts;
  const slackMs = clockUncertainty ? Infinity : clockSlackMs; // A wrong clock may be the very cause of a failed lookup.
  waitForDirectory(plans, session.receivedAtMs, Date.now(), slackMs);
  const waitedMs = Date.now() - (releasedAtMs ?? session.receivedAtMs);
  plans = waitForCorrespondents(plans);
  plans = waitForLookups(plans, waitedMs, (ports.settings.lookups?.waitMs ?? 0) + slackMs);
  const challenge = await respondToChallenge(message, plans, ports);
  plans = await handleRecall(message, challenge.plans, policyContext, ports);
  plans = bounceRejectedReset(message, plans, policyContext.facts);
  if (policyContext.facts.hasFallbackMarks)
    plans = plans.map((plan) => withReasons(plan, [reason('step.conversationPresumed')]));
  plans = await generateMissingKeys(plans, session.zone, ports);
  const plainSubject = removeCommands(message.facts.subject, policyContext.policy.commands);
  const { visibleExternal = [] } = policyContext.facts;
  const isListConfirmed = plans.some(({ confirmed }) => confirmed?.includes('list'));
  return {
    mail: {
      ...message,
      recipientFacts: checked.mail.recipientFacts,
      plans,
      floors: decided.floors,
      plainSubject,
      visibleListDigest: isListConfirmed ? digestList(visibleExternal) : undefined,
    },
    notices: [...challenge.notices, ...bounce.notices],
    record: decided.record,
  };
}

const withReasons = (plan: RecipientPlan, reasons: readonly Reason[]): RecipientPlan => ({
  ...plan,
  reasons: [...plan.reasons, ...reasons],
});

/**
 * Generates missing keys that rules request. The message does not need them, so a failure only adds a
 * reason to its plan. `zone` is the message's zone.
 */
async function generateMissingKeys(
  plans: readonly RecipientPlan[],
  zone: Zone,
  ports: Pick<PipelinePorts, 'callMain'>,
): Promise<RecipientPlan[]> {
  const generations = new Map<string, Promise<Reason | null>>();

  return Promise.all(
    plans.map(async (plan) => {
      const keyRequests = (plan.asks?.makeKeys ?? []).flatMap(({ address, kinds }) =>
        kinds.map((kind) => {
          const key = `${kind} ${address}`;
          const pending = generations.get(key) ?? generateKey(address, kind, zone, ports);
          generations.set(key, pending);
          return pending;
        }),
      );
      const problems = (await Promise.all(keyRequests)).filter((problem) => problem !== null);
      return problems.length === 0 ? plan : withReasons(plan, problems);
    }),
  );
}

/** Returns why the key could not be generated; null if it exists now. */
async function generateKey(
  address: string,
  method: 'smime' | 'openpgp',
  zone: Zone,
  { callMain }: Pick<PipelinePorts, 'callMain'>,
): Promise<Reason | null> {
  const failed = (cause: Reason): Reason =>
    reason('step.keyNotGenerated', { method: methodName(method), address, cause });
  try {
    const keys = await callMain('signingKeys', { address, method, isExternalSender: zone === 'outside' });
    return keys[method] ? null : failed(reason('cause.notEnrolled'));
  } catch (error) {
    return failed((error as Error).message);
  }
}
