/**
 * Describes the copies that would be sent for one recipient: their protection, their keys and their unencrypted header.
 * Runs the pipeline's own stages, up to the point where keys are used.
 */

import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { type Header, parseHeader } from '#domain/formats/mime/header.ts';
import type { ClassifiedMail, MessageVersion, PlannedMail } from '#domain/mail/stages.ts';
import { NO_PROTECTION } from '#domain/mail/structure/verdict.ts';
import { effectiveCommands } from '#domain/policy/commands/key-commands.ts';
import { type Copy, contentEncryption, type RecipientPlan } from '#domain/policy/planning/plan.ts';
import { describeCopy } from '#domain/policy/planning/result-text.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { listFingerprints } from '#node/formats/crypto/openpgp/fingerprint.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { formatDn } from '#node/formats/crypto/x509/distinguished-name.ts';
import { buildInnerEntity } from '#node/mail/pipeline/content/inner-entity.ts';
import type { FactsResponse } from '#node/mail/pipeline/contracts/facts.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { rewriteVersion } from '#node/mail/pipeline/rewrite/rewrite-version.ts';
import type { DryRunCopy, DryRunKey } from './results.ts';

export interface CopyDeps {
  readonly mail: ClassifiedMail;
  readonly facts: FactsResponse;
  readonly ruleSet: RuleSet;
  readonly callMain: CallMain;
}

export async function dryRunCopies(plan: RecipientPlan, deps: CopyDeps): Promise<DryRunCopy[]> {
  return Promise.all(
    plan.copies.map(async (copy) => ({
      deliverTo: copy.deliverTo,
      ...describeCopy(copy),
      encryptsWith: findRecipientKey(copy.protectFor ?? plan.recipient, copy, deps.facts),
      signsWith: await findSignerKey(copy, deps),
      header: await buildOuterHeader(copy, plan, deps),
    })),
  );
}

const describeSmimeKey = (der: Uint8Array): DryRunKey => {
  const { subject, issuer, sha256 } = readCertificate(der);
  return { method: 'smime', name: formatDn(subject), issuer: formatDn(issuer), fingerprint: sha256 };
};

const describeOpenPgpKey = (owner: string, fingerprint = ''): DryRunKey => ({
  method: 'openpgp',
  name: owner,
  issuer: '',
  fingerprint,
});

function findRecipientKey(address: string, { protection }: Copy, facts: FactsResponse): DryRunKey | null {
  const recipientFacts = facts.recipients.find((recipient) => recipient.address === address);
  const keys = protection.toClient ? recipientFacts?.client : recipientFacts;
  if (protection.encrypt === 'smime' && keys?.certificate) return describeSmimeKey(keys.certificate);
  if (protection.encrypt === 'openpgp' && keys?.openPgpKey)
    return describeOpenPgpKey(address, listFingerprints(keys.openPgpKey)[0]);
  return null;
}

/** Also null for a key that would have to be created. */
async function findSignerKey({ protection }: Copy, { mail, callMain }: CopyDeps): Promise<DryRunKey | null> {
  const { sign: method, signAs } = protection;
  const address = protection.signer ?? mail.facts.author;
  if (method === null || address === null) return null;
  const keys = await callMain('signingKeys', { address, method, signAs });
  if (method === 'smime') return keys.smime && describeSmimeKey(keys.smime.certificate);
  return keys.openpgp && describeOpenPgpKey(address, keys.openpgp.fingerprint);
}

/** Null if the header is written only at send time: for PDF and webmail, and for the status of a decrypted message. */
async function buildOuterHeader(
  copy: Copy,
  { recipient }: RecipientPlan,
  { mail, ruleSet, callMain }: CopyDeps,
): Promise<DryRunCopy['header']> {
  const { sign, headers } = copy.protection;
  const encrypt = contentEncryption(copy.protection.encrypt);
  if (copy.verify || encrypt === 'pdf' || encrypt === 'webmail') return null;
  const { octets, entity } = mail;
  const version: MessageVersion = { octets, entity, verdict: NO_PROTECTION, isUnwrapped: false };
  const group = {
    index: 0,
    pass: 0,
    copy,
    version,
    recipients: [{ address: copy.deliverTo }],
    encryptTo: [recipient],
    originalRecipients: [recipient],
  };
  const plannedMessage: PlannedMail = {
    ...mail,
    versions: new Map([[recipient, version]]),
    plans: [],
    floors: new Map(),
  };
  const commands = new Set(Object.values(effectiveCommands(ruleSet.commands)).flat());
  const settings = { commands, autocrypt: null, detachKeys: false, language: 'en', files: [] } as const;
  const rewritten = await rewriteVersion(group, plannedMessage, settings, {
    callMain,
    keys: { mac: rejectStatusMac },
  });
  const method = encrypt ?? sign;
  if (method === null) return toHeaderFields(rewritten.entity.header);
  const { outerFields } = buildInnerEntity(rewritten, method, encrypt !== null, headers);
  const header = parseHeader(outerFields, 0);
  return header && toHeaderFields(header);
}

const rejectStatusMac = async (): Promise<never> => {
  throw new Error('the dry run writes no status');
};

const toHeaderFields = ({ fields }: Header): DryRunCopy['header'] =>
  fields.map(({ name, value }) => ({ name, value: decodeEncodedWords(value) }));
