/**
 * Builds an ARC set (RFC 8617 §5.1). It seals the check results from before decryption, so that the internal mail
 * server can rely on them although the gateway has modified the message.
 */
import { fieldsNamed, type Header, type HeaderField } from '#domain/formats/mime/header.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { relaxedField, selectSignedFields, unsignedField, withSignature } from './signed-fields.ts';
import { type Signer, signWithDkimKey } from './signing-key.ts';
import type { StoredParts } from './stored-body.ts';

const SETS_MAX = 50; // RFC 8617 §4.2.1
const INSTANCE_TAG = /(?:^|;)\s*i\s*=\s*(\d{1,2})\s*(?:;|$)/;
/** In sealing order (§5.1.1). */
const ARC_FIELD_NAMES = ['arc-authentication-results', 'arc-message-signature', 'arc-seal'] as const;

/**
 * `results` is the value of Authentication-Results, `chain` the validation status of the existing sets. Returns null if
 * no set can be added.
 */
export async function buildArcFields(
  message: StoredParts,
  { domain, key }: Signer,
  { results, chain }: { readonly results: string; readonly chain: 'none' | 'pass' | 'fail' },
  keys: Pick<KeysPort, 'sign'>,
  nowMs: number,
): Promise<Buffer | null> {
  const { sets, isComplete } = parseArcSets(message.header);
  if (sets.length >= SETS_MAX || hasFailed(sets)) return null;
  // A chain fails if one of our rules removed part of it. If all of it was removed, the status is `none`.
  const verifiedStatus = chain === 'pass' && isComplete ? 'pass' : 'fail';
  const chainStatus = sets.length === 0 ? 'none' : verifiedStatus;
  const instance = sets.length + 1;
  const timestamp = Math.floor(nowMs / 1000);
  const { algorithm, selector } = key;
  const signField = async (field: string, covered: string): Promise<string> =>
    withSignature(field, await signWithDkimKey(keys, key, covered));

  const { names, text } = selectSignedFields(message.header, ['DKIM-Signature']);
  const messageSignature =
    `ARC-Message-Signature: i=${instance}; a=${algorithm}; c=relaxed/relaxed; d=${domain};\r\n` +
    `\ts=${selector}; t=${timestamp};\r\n\th=${names};\r\n\tbh=${message.hashBody()};\r\n\tb=`;
  const signedMessageSignature = await signField(messageSignature, text + unsignedField(messageSignature));

  const resultsField = `ARC-Authentication-Results: i=${instance}; ${results}\r\n`;
  const seal = `ARC-Seal: i=${instance}; a=${algorithm}; t=${timestamp}; cv=${chainStatus};\r\n\td=${domain}; s=${selector};\r\n\tb=`;
  // With a failed chain, the seal covers only its own set (§5.1.2).
  const earlierSets = chainStatus === 'pass' ? sets : [];
  const signedSeal = await signField(
    seal,
    sealInput(earlierSets, [resultsField, signedMessageSignature], seal),
  );
  return Buffer.from(signedSeal + signedMessageSignature + resultsField, 'latin1');
}

/** The text that a seal signs: the earlier sets, the new set's other fields, and the seal itself (§5.1.1). */
function sealInput(earlierSets: readonly ArcSet[], newFields: readonly string[], seal: string): string {
  return [
    ...earlierSets.flat().map((field) => relaxedField(field?.raw ?? new Uint8Array())),
    ...newFields.map((field) => relaxedField(Buffer.from(field, 'latin1'))),
    unsignedField(seal),
  ].join('\r\n');
}

type ArcSet = readonly (HeaderField | null)[];

/** The sets in instance order. `isComplete`: each has exactly one of each of the three fields. */
function parseArcSets(header: Header): { sets: readonly ArcSet[]; isComplete: boolean } {
  const sets: (HeaderField | null)[][] = [];
  let isComplete = true;
  for (const [index, key] of ARC_FIELD_NAMES.entries()) {
    for (const field of fieldsNamed(header, key)) {
      const instance = Number(INSTANCE_TAG.exec(field.value)?.[1] ?? 0);
      while (sets.length < Math.min(instance, SETS_MAX)) sets.push([null, null, null]);
      const set = sets[instance - 1];
      if (!set || set[index]) isComplete = false;
      else set[index] = field;
    }
  }
  return { sets, isComplete: isComplete && sets.flat().every((field) => field !== null) };
}

/** No set may be added once the last seal reports a failed chain (§5.1 step 2). */
function hasFailed(sets: readonly ArcSet[]): boolean {
  const [, , lastSeal] = sets.at(-1) ?? [];
  return /(?:^|;)\s*cv\s*=\s*fail\b/i.test(lastSeal?.value ?? '');
}
