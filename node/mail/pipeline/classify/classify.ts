/** Stage `classify`: gathers everything that the rules can test about a message, its sender and its recipients. */

import { firstValue } from '#domain/formats/mime/header.ts';
import type { ClassifiedMail, ParsedMail } from '#domain/mail/stages.ts';
import type { CompiledRuleSet } from '#domain/policy/rules/compile.ts';
import type { DocumentPort } from '#node/formats/inspection/port.ts';
import type { MailAuthentication } from '#node/mail/dkim/mail-authentication.ts';
import type { PolicySnapshot, RequestFacts } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { withCorrespondentsForRules } from '#node/mail/pipeline/plan/correspondent-facts.ts';
import { planMessage } from '#node/mail/pipeline/plan/decide.ts';
import {
  requireCorrespondents,
  waitForDirectory,
  withFailedLookups,
} from '#node/mail/pipeline/plan/pending-lookups.ts';
import { withRequiredContent } from '#node/mail/pipeline/plan/search-content.ts';
import { storeTlsReport } from '#node/mail/tls-reports/store-report.ts';
import { findKeys } from './find-keys.ts';
import { type Classified, classify, listMissingKeys } from './gather-facts.ts';

/** Also searches for recipient keys that a rule needs and that are not known yet. */
export async function classifyWithKeys(
  parsed: ParsedMail,
  requestFacts: RequestFacts<PolicySnapshot>,
  { callMain, settings, pdfKeys }: PipelinePorts,
): Promise<Classified<PolicySnapshot>> {
  const lookUpUsers = (addresses: readonly string[]): Promise<null> => callMain('lookUpUsers', { addresses });
  const documents: DocumentPort = (request) => callMain('readDocuments', request);
  const requestFactsInOrder: typeof requestFacts = (request) =>
    requestFacts({ ...request, spoolId: parsed.header.spoolId, logHead: parsed.header.logHead });
  const gather = async (request: typeof requestFacts): Promise<Classified<PolicySnapshot>> => {
    const classified = await classify(parsed, request, lookUpUsers, documents, pdfKeys);
    const mail = await withCorrespondentsForRules(classified.mail, classified, { callMain });
    requireCorrespondents(mail, (recipient) => classified.getPolicy(recipient).ruleSet);
    return { ...classified, mail };
  };
  const initial = await gather(requestFactsInOrder);
  const getRuleSet = (recipient: string): CompiledRuleSet => initial.getPolicy(recipient).ruleSet;
  // Defer before decrypting or searching for keys: many messages may be waiting while a directory is down.
  if (hasUnknownUser(initial.mail))
    waitForDirectory(planMessage(initial.mail, getRuleSet), parsed.header.session.receivedAtMs, Date.now());
  let neededKeys = listMissingKeys(initial.mail, getRuleSet);
  // No key server is queried for a rule that the content rules out. The stage `plan` reuses the result of the search.
  if (neededKeys.size > 0 && !initial.mail.facts.isEncrypted) {
    const searched = await withRequiredContent(initial.mail, getRuleSet, callMain);
    if (searched !== initial.mail) neededKeys = listMissingKeys(searched, getRuleSet);
  }
  const messageId = firstValue(parsed.entity.header, 'message-id');
  const messageRef = { spoolId: parsed.header.spoolId, messageId };
  const { mayHaveChanged, failed } = await findKeys(neededKeys, messageRef, Date.now(), callMain, {
    isClockUncertain: initial.facts.clockUncertainty !== undefined,
  });
  const current = mayHaveChanged ? await gather(requestFacts) : initial;
  const allowsUnencrypted = settings.lookups?.onFailure === 'follow-rule';
  return { ...current, mail: withFailedLookups(current.mail, failed, allowsUnencrypted) };
}

const hasUnknownUser = ({ facts, recipientFacts }: ClassifiedMail): boolean =>
  facts.senderPerson?.unknown !== undefined ||
  [...recipientFacts.values()].some(({ person, senderPerson }) => person?.unknown ?? senderPerson?.unknown);

/** Adds the SPF, DKIM, DMARC and ARC results, if there are any. Stores the message's content if it is a TLS report. */
export async function withAuthentication(
  message: ClassifiedMail,
  authentication: Pick<MailAuthentication, 'check' | 'findAlignedSignature'>,
  { settings }: PipelinePorts,
): Promise<ClassifiedMail> {
  const authResults = await authentication.check(message);
  const result = authResults
    ? { ...message, authResults, facts: { ...message.facts, authentication: authResults.words } }
    : message;
  await storeTlsReport(result, authentication, settings.layout, Date.now());
  return result;
}
