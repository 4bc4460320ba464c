/** Gathers the facts about one recipient for the methods that use a password: PDF and webmail. */

import { isRewrittenSender } from '#domain/mail/author.ts';
import { computePdfFacts, type PdfFacts } from '#domain/partners/pdf/pdf-facts.ts';
import { webmailAccountDecider } from '#domain/partners/webmail/webmail-account.ts';
import { computeWebmailFacts } from '#domain/partners/webmail/webmail-facts.ts';
import type { FactsRequest, RecipientKeys } from '#node/mail/pipeline/contracts/facts.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { getCurrentAccountForSender, listAccountsForSender } from '#projections/webmail-owners.ts';
import { isForeignAccount } from './account-owner.ts';
import type { PolicyScope } from './policy-scope.ts';

export function gatherPdfFacts(
  models: ReadModels,
  request: FactsRequest,
  scope: PolicyScope,
  recipient: string,
  nowMs: number,
): PdfFacts {
  const { sender, zone, receivedAtMs } = request;
  const pairSender = models.pdf.resolvePairSender(
    sender ?? '',
    recipient,
    models.users.findOrganisation(sender ?? ''),
  );
  return computePdfFacts({
    sender,
    isSenderInternal: mayReceivePasswords(sender, scope),
    zone,
    pair: models.pdf.getPair(pairSender, recipient),
    invitation: models.pdf.getInvitation(pairSender, recipient),
    receivedAt: receivedAtMs,
    at: nowMs,
  });
}

export function gatherWebmailFacts(
  models: ReadModels,
  { sender, zone, receivedAtMs: receivedAt, restrictedTo }: FactsRequest,
  scope: PolicyScope,
  recipient: string,
): RecipientKeys['webmail'] {
  const { webmail } = models;
  if (!webmail.hasServers()) return undefined;
  const serverCount = webmail.servers().length;
  const isSenderInternal = mayReceivePasswords(sender, scope);
  const storedAccount = getCurrentAccountForSender(models, recipient, sender ?? '');
  const isDryRun = restrictedTo !== undefined;
  const belongsToOtherOrganisation = isForeignAccount(
    models,
    storedAccount,
    scope.getRecipientRuleSet(recipient).organisation,
    isDryRun,
  );
  // A real message must still end when the invitation that it waits for expires.
  const account = belongsToOtherOrganisation
    ? { ...webmailAccountDecider.initialState, closed: isDryRun ? null : storedAccount.closed }
    : storedAccount;
  const { policy } = webmail;
  const facts = computeWebmailFacts({
    sender,
    isSenderInternal,
    zone,
    receivedAt,
    account,
    serverCount,
    policy,
  });
  if (belongsToOtherOrganisation && storedAccount.status === 'open')
    return { ...facts, belongsToOtherOrganisation };
  const resetNeedsApproval =
    models.approvals.protectsContent &&
    listAccountsForSender(models, recipient, sender ?? '').some(({ status }) => status === 'open');
  return resetNeedsApproval ? { ...facts, resetNeedsApproval } : facts;
}

/** Never an external sender whose message is being forwarded. */
const mayReceivePasswords = (sender: string | null, scope: PolicyScope): boolean =>
  sender !== null && !isRewrittenSender(sender) && scope.isInternal(sender);
