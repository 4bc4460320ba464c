/** Collects the evidence for the proofs of delivery of one copy (domain/mail/proof-evidence.ts). */

import { readFileSync } from 'node:fs';
import { addressKey } from '#domain/formats/address/address.ts';
import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { removeCommands, sanitizeLine } from '#domain/formats/mime/subject.ts';
import { findAssistant } from '#domain/mail/assistant.ts';
import type { CopyGroup } from '#domain/mail/copy-groups.ts';
import type { ProofEvidence, ProofRecipient } from '#domain/mail/proof-evidence.ts';
import type { MessageVersion, OutgoingMail, PlannedMail } from '#domain/mail/stages.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { isRecipientsCopy } from '#domain/policy/planning/plan-proof.ts';
import {
  digestAllParts,
  digestDisplayedParts,
  digestReceived,
  type PartDigests,
} from '#node/mail/pipeline/content/message-digests.ts';
import { hasEncryptedPart } from '#node/mail/pipeline/content/protected-part.ts';
import { sealEvidence } from '#node/mail/pipeline/content/sealed-evidence.ts';
import { unpackForPdf } from '#node/mail/pipeline/content/winmail.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { unwrapOpaqueSignature } from './opaque-signature.ts';

const FIELD_CHARS_MAX = 500;

interface CommonEvidence extends Pick<ProofEvidence, 'spoolId' | 'sendTo'> {
  readonly message: Omit<ProofEvidence['message'], keyof PartDigests>;
}

/** A `group` still has the attachments that a link will replace. */
export class EvidenceCollector {
  readonly #message: PlannedMail;
  readonly #commands: ReadonlySet<string>;
  readonly #ports: PipelinePorts;
  /** The requested proofs, by recipient. */
  readonly #requests: ReadonlyMap<string, NonNullable<RecipientPlan['proof']>>;
  /** Built on first use, because it reads the whole message. */
  #common: CommonEvidence | undefined;

  /** `commands` are removed from the subject, since they can contain a password. */
  constructor(message: PlannedMail, commands: ReadonlySet<string>, ports: PipelinePorts) {
    this.#message = message;
    this.#commands = commands;
    this.#ports = ports;
    this.#requests = new Map(
      message.plans.flatMap(({ recipient, proof }) => (proof ? [[recipient, proof]] : [])),
    );
  }

  /** `keyIds` has the key that the copy is encrypted to for each address, such as `smime/<SHA-256>`. */
  async forDelivery(
    group: CopyGroup,
    hasLinkedFiles: boolean,
    keyIds: ReadonlyMap<string, string | undefined>,
  ): Promise<Pick<OutgoingMail, 'proof'>> {
    const recipients = this.#listRecipients(group).map((recipient) => ({
      ...recipient,
      keyFingerprints: keyIds.get(recipient.address)?.split('/').slice(1) ?? [],
    }));
    if (recipients.length === 0) return {};
    const { encrypt, sign: signature } = group.copy.protection;
    const evidence = this.#buildEvidence(group.version, recipients, {
      method: encrypt ?? 'none',
      signature,
      hasLinkedFiles,
    });
    return {
      proof: { evidence: await this.#seal(evidence), recipients: recipients.map(({ address }) => address) },
    };
  }

  async forOpening(group: CopyGroup, hasLinkedFiles: boolean): Promise<Pick<CopyGroup, 'openingEvidence'>> {
    const { encrypt } = group.copy.protection;
    const recipients =
      encrypt === 'webmail' || encrypt === 'pdf' || hasLinkedFiles ? this.#listRecipients(group) : [];
    if (recipients.length === 0) return {};
    const evidence = this.#buildEvidence(group.version, recipients, {
      method: encrypt === 'pdf' && !hasLinkedFiles ? 'pdf' : 'webmail',
      signature: null,
      hasLinkedFiles,
    });
    return {
      openingEvidence: await Promise.all([evidence, withoutParts(evidence)].map((form) => this.#seal(form))),
    };
  }

  #listRecipients({ copy, recipients, originalRecipients, isExtraCopy }: CopyGroup): ProofRecipient[] {
    if (this.#requests.size === 0 || isExtraCopy || !isRecipientsCopy(copy, originalRecipients[0] ?? ''))
      return [];
    return recipients.flatMap(({ address, notify }) => {
      const request = this.#requests.get(address);
      // A mail server adds its archive in this way, as Postfix does for `always_bcc`.
      const isUnknownToSender =
        notify?.includes('NEVER') && !this.#message.visibleRecipients.has(addressKey(address));
      return request && !isUnknownToSender ? [{ address, keyFingerprints: [], ...request }] : [];
    });
  }

  #buildEvidence(
    version: MessageVersion,
    recipients: readonly ProofRecipient[],
    protection: Omit<ProofEvidence['protection'], 'isEncryptedBySender'>,
  ): ProofEvidence {
    this.#common ??= describeMessage(this.#message, this.#commands);
    const common = this.#common;
    const isDisplayedByGateway = protection.method === 'pdf' || protection.method === 'webmail';
    // The sender has the files inside `smime.p7m` and `winmail.dat`, and never sees these containers.
    const content = unpackForPdf(
      isDisplayedByGateway ? version : unwrapOpaqueSignature(version, this.#ports.settings.layout.scratch),
    );
    const parts = isDisplayedByGateway ? digestDisplayedParts(content) : digestAllParts(content);
    const { isEncrypted } = this.#message.facts;
    // The proof is not encrypted, and a file's name can reveal as much as a subject.
    const hidesNames = common.message.subject === null || (isEncrypted && version.isUnwrapped);
    const attachments = parts.attachments.map((file) => (hidesNames ? { ...file, name: null } : file));
    return {
      ...common,
      message: { ...common.message, ...parts, attachments },
      recipients,
      protection: { ...protection, isEncryptedBySender: isEncrypted && hasEncryptedPart(content) },
    };
  }

  #seal(evidence: ProofEvidence): Promise<string> {
    const { pdfKeys, settings } = this.#ports;
    return sealEvidence(pdfKeys, evidence, readFileSync(settings.layout.spoolPublicKey));
  }
}

function describeMessage(message: PlannedMail, commands: ReadonlySet<string>): CommonEvidence {
  const { header, entity, facts, plans } = message;
  const shorten = (text: string): string => sanitizeLine(text).slice(0, FIELD_CHARS_MAX).toWellFormed();
  const hidesSubject = plans.some(
    ({ asks, copies }) =>
      asks?.hidesSubject || copies.some(({ protection }) => protection.headers === 'hidden'),
  );
  const messageId = firstValue(entity.header, 'message-id');
  return {
    spoolId: header.spoolId,
    sendTo: [facts.author, findAssistant(message)].filter((address) => address !== null),
    message: {
      sender: header.envelope.sender ?? '',
      from: shorten(decodeEncodedWords(firstValue(entity.header, 'from') ?? '')),
      subject: hidesSubject ? null : shorten(removeCommands(facts.subject, commands)),
      messageId: messageId === null ? null : shorten(messageId),
      acceptedAt: new Date(header.session.receivedAtMs).toISOString(),
      received: digestReceived(message),
    },
  };
}

function withoutParts({ message, ...evidence }: ProofEvidence): ProofEvidence {
  const unlistedParts = message.unlistedParts + message.texts.length + message.attachments.length;
  return { ...evidence, message: { ...message, texts: [], attachments: [], unlistedParts } };
}
