/**
 * Gathers the facts on which the policy decision is based. The pipeline and the dry run share this code, so they cannot
 * disagree. It has no side effects.
 */

import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { parseAuthorClaim } from '#domain/mail/author-claim.ts';
import {
  type AutomaticMessage,
  originalMessageKeys,
  parseAutomaticMessage,
} from '#domain/mail/automatic-message.ts';
import { classifyMessage, findVisibleRecipients } from '#domain/mail/classify.ts';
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
import type { AttachmentFacts, DetectedFile, SignMethod } from '#domain/policy/facts.ts';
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
import type { FactsRequest, PolicyContext, RequestFacts } from '#node/mail/pipeline/contracts/facts.ts';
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
  const { header, entity } = parsed;
  const isFromInside = header.session.zone === 'inside';
  const forms = toMessageForms(parsed);
  const { repaired, inspected } = forms;
  const attachedKeys =
    documents && isFromInside
      ? await readOutlookThreadKeys(inspected.octets, inspected.entity, documents)
      : [];
  const automatic = isFromInside
    ? parseAutomaticMessage(inspected.octets, inspected.entity, header.envelope.sender)
    : null;
  const followsProof =
    pdfKeys !== undefined &&
    isFromInside &&
    (await refersToProof(pdfKeys, entity.header, header.session.receivedAtMs));
  const visible = isFromInside ? [...findVisibleRecipients(inspected.entity.header)] : [];
  const request = {
    sender: header.envelope.sender,
    visibleRecipients: visible.length > 1 ? visible : undefined,
    claim: parseAuthorClaim(inspected.entity, header.envelope),
    zone: header.session.zone,
    listener: header.session.listener,
    cloud: header.session.cloud,
    receivedAtMs: header.session.receivedAtMs,
    thread: describeThread(forms, attachedKeys, automatic),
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
    let classified = classifyWithFacts(inspected, policyContext, automatic);
    const getRuleSet: RuleSetLookup = (address) => policyContext.getPolicy(address).ruleSet;
    if (documents && needsFileDetection(classified, getRuleSet)) {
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
    const missing = referenced.filter((address) => !classified.recipientFacts.has(address));
    if (missing.length > 0) {
      ruleAddresses = [...ruleAddresses, ...missing];
      continue;
    }
    const needingDomainKey = listDomainKeyCandidates(classified, getRuleSet, allowedMethods);
    if (needingDomainKey.length === 0)
      return { ...policyContext, mail: asReceived(classified, forms, followsProof) };
    for (const [address, methods] of needingDomainKey) allowedMethods.set(address, methods);
  }
}

/** Each form is the same object as the one before it if there was nothing to change. */
interface MessageForms {
  readonly parsed: ParsedMail;
  /** With well-formed MIME, if the message is from inside. */
  readonly repaired: ParsedMail;
  /** What rules see: the contents of a `winmail.dat` are unpacked. */
  readonly inspected: ParsedMail;
}

function toMessageForms(parsed: ParsedMail): MessageForms {
  const repaired = parsed.header.session.zone === 'inside' ? repairMime(parsed, true) : parsed;
  const inspected = hasWinmail(repaired) ? { ...repaired, ...unpackWinmailCached(repaired).mail } : repaired;
  return { parsed, repaired, inspected };
}

/** `attachedKeys` are the thread keys of attached Outlook items. */
function describeThread(
  { parsed: { header, entity }, inspected }: MessageForms,
  attachedKeys: readonly string[],
  automatic: AutomaticMessage | null,
): FactsRequest['thread'] {
  const isFromInside = header.session.zone === 'inside';
  return {
    referenced: [
      ...referencedKeys(inspected.octets, inspected.entity),
      ...attachedKeys,
      ...(automatic ? originalMessageKeys(automatic) : []),
      ...(isFromInside
        ? [...tagKeys(entity.header), ...recalledKeys(inspected.octets, inspected.entity)]
        : []),
    ],
    own: messageIdKeys(entity.header),
    markable: isFromInside
      ? [...ownThreadKeys(entity.header), ...meetingKeys(inspected.octets, inspected.entity)]
      : [],
    subjects: isFromInside ? listSubjects(inspected.octets, inspected.entity) : [],
    origin: identifyMessage(entity.header, header.spoolId),
  };
}

function classifyWithFacts(
  inspected: ParsedMail,
  { policy, facts }: PolicyContext<{ readonly ruleSet: CompiledRuleSet }>,
  automatic: AutomaticMessage | null,
): ClassifiedMail {
  const commands = effectiveCommands(policy.ruleSet.source.commands);
  const message = withSubjectNumber(classifyMessage(inspected, facts, commands), facts);
  return automatic
    ? { ...message, automatic, facts: { ...message.facts, automatic: automatic.kind } }
    : message;
}

const needsFileDetection = ({ facts, recipientFacts }: ClassifiedMail, getRuleSet: RuleSetLookup): boolean =>
  facts.attachments.length > 0 &&
  [...recipientFacts].some(([address, recipient]) =>
    needsDetectedTypes(getRuleSet(address).source, facts, recipient),
  );

/** The recipients whose own key is of a kind that their rule does not allow, with the methods that it allows. */
function listDomainKeyCandidates(
  message: ClassifiedMail,
  getRuleSet: RuleSetLookup,
  alreadyRequested: ReadonlyMap<string, unknown>,
): [address: string, methods: readonly SignMethod[]][] {
  const { recipientFacts } = message;
  const mayUseDomainKey = (address: string): boolean =>
    recipientFacts.get(address)?.mayUseDomainKey === true && !alreadyRequested.has(address);
  if (![...recipientFacts.keys()].some(mayUseDomainKey)) return [];
  return [...listMissingKeys(message, getRuleSet)].filter(([address]) => mayUseDomainKey(address));
}

/** Restores the original bytes, so that an untouched message leaves unmodified, and adds the files that appear only in the original. */
function asReceived(
  classified: ClassifiedMail,
  { parsed, repaired, inspected }: MessageForms,
  followsProof: boolean,
): ClassifiedMail {
  const { octets, entity } = parsed;
  const files = inspected === repaired ? classified.facts.attachments : listFilesAndContainers(repaired);
  const hidden = repaired === parsed ? [] : listEncodedMultiparts(entity);
  return {
    ...classified,
    facts: {
      ...classified.facts,
      attachments: [...files, ...hidden],
      isCalendar: classified.facts.isCalendar && hidden.length === 0,
      refersToProof: followsProof || undefined,
    },
    octets,
    entity,
  };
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
