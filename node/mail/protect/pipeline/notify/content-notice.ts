/** Determines whether to notify the author of a message that its content caused its encryption or stopped it. */
import type { Language } from '#domain/kernel/language.ts';
import type { ClassifiedMail, PlannedMail } from '#domain/mail/stages.ts';
import { formatContentExplanation } from '#domain/partners/notices/content-explanation.ts';
import type { RuleFinding } from '#domain/policy/content-facts.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import type { PipelinePorts } from '../contracts/ports.ts';
import type { AlertQuota } from '../contracts/requests.ts';

const reportableFindings = ({ content }: RecipientPlan): readonly RuleFinding[] =>
  content?.notifiesSender ? content.findings : [];

const isEncrypted = ({ copies }: RecipientPlan): boolean =>
  copies.some(({ protection }) => protection.encrypt !== null);

/** The findings to mention in a sender's notice, whatever caused that notice. */
export const listExplainedFindings = ({ plans }: Pick<PlannedMail, 'plans'>): RuleFinding[] =>
  plans.filter((plan) => plan.end.kind !== 'delivered' || isEncrypted(plan)).flatMap(reportableFindings);

/** Whether the content alone causes a notice. A bounce needs none, because it carries the explanation itself. */
export async function takeContentNoticeQuota(
  { plans, header }: Pick<PlannedMail, 'plans' | 'header'>,
  to: string,
  { callMain }: Pick<PipelinePorts, 'callMain'>,
): Promise<AlertQuota> {
  const explained = plans.filter((plan) => reportableFindings(plan).length > 0);
  const wasNotified = header.told?.includes('acknowledge'); // `told` lists the notices already sent (legacy name).
  const isStopped = explained.some(
    ({ end }) => end.kind === 'deleted' || (end.kind === 'hold' && !wasNotified),
  );
  if (!isStopped && !explained.some(isEncrypted)) return { kind: 'silent' };
  // Counted separately, so that notices about encrypted messages cannot use up the more important ones.
  return callMain('takeAlertQuota', { to, rules: isStopped ? 'content stopped' : 'content encrypted' });
}

/** For the bounce, which goes to the envelope sender. Absent unless that is one of our users. */
export function bounceExplanation(
  { facts }: Pick<ClassifiedMail, 'facts'>,
  plan: RecipientPlan,
): Record<Language, string> | undefined {
  const findings = reportableFindings(plan);
  if (findings.length === 0 || facts.author === null || !facts.senderIsOurs) return undefined;
  const text = (language: Language): string => formatContentExplanation(language, findings);
  return { en: text('en'), de: text('de'), nl: text('nl'), fr: text('fr') };
}
