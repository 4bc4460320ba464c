/**
 * Gathers the facts on which the policy decision is based. The pipeline and the dry run share this code, so they cannot
 * disagree. It has no side effects.
 */

import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { parseAuthorClaim } from '#domain/mail/author-claim.ts';
import { originalMessageKeys, parseAutomaticMessage } from '#domain/mail/automatic-message.ts';
import { classifyMessage } from '#domain/mail/classify.ts';
import type { ClassifiedMail, ParsedMail } from '#domain/mail/stages.ts';
import {
  identifyMessage,
  listSubjects,
  meetingKeys,
  messageIdKeys,
  ownThreadKeys,
  recalledKeys,
  referencedKeys,
  tagKeys,
} from '#domain/mail/thread-keys.ts';
import { effectiveCommands } from '#domain/policy/commands/key-commands.ts';
import type { AttachmentFacts, DetectedFile, RecipientFacts, SignMethod } from '#domain/policy/facts.ts';
import type { RuleSetLookup } from '#domain/policy/planning/decide.ts';
import { requiredDirectoryLookups } from '#domain/policy/planning/directory-lookups.ts';
import { requiredKeys } from '#domain/policy/planning/required-keys.ts';
import { variantsToLookUp } from '#domain/policy/planning/variants.ts';
import type { CompiledRuleSet } from '#domain/policy/rules/compile.ts';
import { needsDetectedTypes } from '#domain/policy/rules/detected-types.ts';
import { referencedAddresses } from '#domain/policy/steps/referenced-addresses.ts';
import { readOutlookThreadKeys } from '#node/formats/inspection/outlook-thread-keys.ts';
import type { DocumentPort } from '#node/formats/inspection/port.ts';
import { repairMime } from '#node/mail/pipeline/content/content.ts';
import type { ProofSecretPort } from '#node/mail/pipeline/content/proof-mac.ts';
import { refersToProof } from '#node/mail/pipeline/content/proof-message-id.ts';
import {
  hasWinmail,
  listFilesAndContainers,
  unpackWinmailCached,
} from '#node/mail/pipeline/content/winmail.ts';
import type { PolicyContext, RequestFacts } from '#node/mail/pipeline/contracts/facts.ts';
import { withSubjectNumber } from '#node/mail/pipeline/plan/number-command.ts';
import { lazy } from '#node/platform/runtime/lazy.ts';

/** Queries the directories for these addresses. The next facts response includes the results. */
export type LookUpUsers = (addresses: readonly string[]) => Promise<unknown>;

export interface Classified<Policy> extends PolicyContext<Policy> {
  readonly mail: ClassifiedMail;
}

const detectFiles = lazy(async () => (await import('#node/formats/inspection/detect-files.ts')).detectFiles);

/**
 * Without `documents`, the declared types of attachments stand in for the detected ones. Without `pdfKeys`, the forward of a
 * proof of delivery is not recognised.
 */
export async function classify<Policy extends { readonly ruleSet: CompiledRuleSet }>(
  parsed: ParsedMail,
  requestFacts: RequestFacts<Policy>,
  lookUpUsers: LookUpUsers,
  documents?: DocumentPort,
  pdfKeys?: ProofSecretPort,
): Promise<Classified<Policy>> {
  const { header, octets, entity } = parsed;
  const repaired = header.session.zone === 'inside' ? repairMime(parsed, true) : parsed;
  // Rules see the contents of a `winmail.dat`.
  const inspected = hasWinmail(repaired) ? { ...repaired, ...unpackWinmailCached(repaired).mail } : repaired;
  const attachedKeys =
    documents && header.session.zone === 'inside'
      ? await readOutlookThreadKeys(inspected.octets, inspected.entity, documents)
      : [];
  const automatic =
    header.session.zone === 'inside'
      ? parseAutomaticMessage(inspected.octets, inspected.entity, header.envelope.sender)
      : null;
  const followsProof =
    pdfKeys !== undefined &&
    header.session.zone === 'inside' &&
    (await refersToProof(pdfKeys, entity.header, header.session.receivedAtMs));
  const request = {
    sender: header.envelope.sender,
    claim: parseAuthorClaim(inspected.entity, header.envelope),
    zone: header.session.zone,
    listener: header.session.listener,
    cloud: header.session.cloud,
    receivedAtMs: header.session.receivedAtMs,
    thread: {
      referenced: [
        ...referencedKeys(inspected.octets, inspected.entity),
        ...attachedKeys,
        ...(automatic ? originalMessageKeys(automatic) : []),
        ...(header.session.zone === 'inside'
          ? [...tagKeys(entity.header), ...recalledKeys(inspected.octets, inspected.entity)]
          : []),
      ],
      own: messageIdKeys(entity.header),
      markable:
        header.session.zone === 'inside'
          ? [...ownThreadKeys(entity.header), ...meetingKeys(inspected.octets, inspected.entity)]
          : [],
      subjects: header.session.zone === 'inside' ? listSubjects(inspected.octets, inspected.entity) : [],
      origin: identifyMessage(entity.header, header.spoolId),
    },
  };
  const envelopeRecipients = header.envelope.recipients.map((recipient) => recipient.address);
  let ruleAddresses: readonly string[] = [];
  const lookedUp = new Set<string>();
  const allowedMethods = new Map<string, readonly SignMethod[]>();
  let detectedFiles: readonly DetectedFile[] | undefined;
  // Usually one pass. More are needed for addresses that only the rules mention, for directory lookups and for domain keys.
  for (;;) {
    const policyContext = await requestFacts({
      ...request,
      recipients: [...envelopeRecipients, ...ruleAddresses],
      allowedMethods: allowedMethods.size > 0 ? allowedMethods : undefined,
    });
    const commands = effectiveCommands(policyContext.policy.ruleSet.source.commands);
    let classified = withSubjectNumber(
      classifyMessage(inspected, policyContext.facts, commands),
      policyContext.facts,
    );
    if (automatic)
      classified = { ...classified, automatic, facts: { ...classified.facts, automatic: automatic.kind } };
    const { recipientFacts } = classified;
    const getRuleSet: RuleSetLookup = (address) => policyContext.getPolicy(address).ruleSet;
    const isDetectionNeeded = ([address, recipient]: [string, RecipientFacts]): boolean =>
      needsDetectedTypes(getRuleSet(address).source, classified.facts, recipient);
    if (documents && classified.facts.attachments.length > 0 && [...recipientFacts].some(isDetectionNeeded)) {
      detectedFiles ??= await detectFiles(repaired.octets, repaired.entity, documents);
      classified = { ...classified, facts: { ...classified.facts, detectedFiles } };
    }
    const required = collectAddresses(classified, getRuleSet, requiredDirectoryLookups);
    const toLookUp = required.filter((address) => !lookedUp.has(address));
    if (toLookUp.length > 0) {
      for (const address of toLookUp) lookedUp.add(address);
      await lookUpUsers(toLookUp);
      continue;
    }
    const referenced = collectAddresses(classified, getRuleSet, referencedAddresses);
    const missing = referenced.filter((address) => !recipientFacts.has(address));
    if (missing.length > 0) {
      ruleAddresses = [...ruleAddresses, ...missing];
      continue;
    }
    const mayUseDomainKey = (address: string): boolean =>
      recipientFacts.get(address)?.mayUseDomainKey === true && !allowedMethods.has(address);
    const needed = [...recipientFacts.keys()].some(mayUseDomainKey)
      ? listMissingKeys(classified, getRuleSet)
      : [];
    const needingDomainKey = [...needed].filter(([address]) => mayUseDomainKey(address));
    if (needingDomainKey.length > 0) {
      for (const [address, methods] of needingDomainKey) allowedMethods.set(address, methods);
      continue;
    }
    const files = inspected === repaired ? classified.facts.attachments : listFilesAndContainers(repaired);
    const hidden = repaired === parsed ? [] : listEncodedMultiparts(entity);
    const attachments = [...files, ...hidden];
    const isCalendar = classified.facts.isCalendar && hidden.length === 0;
    // Keep the original bytes, so that an untouched message leaves unmodified.
    const message = {
      ...classified,
      facts: {
        ...classified.facts,
        attachments,
        isCalendar,
        refersToProof: followsProof || undefined,
      },
      octets,
      entity,
    };
    return { ...policyContext, mail: message };
  }
}

/** MIME repair turns these into text, but some clients decode them and show their files. */
const listEncodedMultiparts = (root: MimeEntity): AttachmentFacts[] =>
  [...walkEntities(root)]
    .filter(({ defects }) => defects.includes('encoded-composite') && defects.includes('no-parts'))
    .map(({ contentType }) => ({ name: '', type: contentType.value, isOpaque: true }));

/** The distinct addresses that `find` returns for the envelope recipients, each under its own rule set. */
function collectAddresses(
  { header, facts, recipientFacts }: ClassifiedMail,
  getRuleSet: RuleSetLookup,
  find: (...input: Parameters<typeof requiredDirectoryLookups>) => readonly string[],
): string[] {
  const recipients = header.portalCopy ? [] : header.envelope.recipients;
  const variants = variantsToLookUp(facts);
  const addresses = recipients.flatMap(({ address }) => {
    const recipient = recipientFacts.get(address);
    if (!recipient) return [];
    return variants.flatMap((variant) =>
      find(getRuleSet(address), variant, recipient, header.pastRules ?? []),
    );
  });
  return [...new Set(addresses)];
}

/** The recipients whose missing keys would affect the decision, with the relevant methods. */
export function listMissingKeys(
  message: ClassifiedMail,
  getRuleSet: RuleSetLookup,
): Map<string, readonly SignMethod[]> {
  const { header, facts, recipientFacts } = message;
  const neededKeys = new Map<string, readonly SignMethod[]>();
  if (header.portalCopy) return neededKeys;
  const envelopeRecipients = header.envelope.recipients.map(({ address }) => address);
  const forwarded = collectAddresses(message, getRuleSet, (ruleSet, mailFacts, recipient, pastRules) =>
    referencedAddresses(ruleSet, mailFacts, recipient, pastRules, ['forward']),
  );
  for (const address of new Set([...envelopeRecipients, ...forwarded])) {
    const recipient = recipientFacts.get(address);
    if (!recipient) throw new Error('no facts for a recipient');
    const methods = requiredKeys(getRuleSet(address), facts, recipient, header.pastRules ?? []);
    if (methods.length > 0) neededKeys.set(address, methods);
  }
  return neededKeys;
}
