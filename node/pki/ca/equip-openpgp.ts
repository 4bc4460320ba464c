/**
 * Gives a person an OpenPGP key: made in the `keys` process, certified by the company key, recorded with the person in one
 * batch.
 *
 * Whoever comes second (a mail on another gateway) finds the key of the first one; what was made in vain was never
 * recorded and is gone.
 */

import { randomUUID } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { KeyEvent } from '#domain/pki/keys/key-record.ts';
import { isImported, keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { recordSecret } from '#domain/pki/keys/sealed-secret.ts';
import { type PersonEvent, type PersonRefusal, personDecider, personStream } from '#domain/users/person.ts';
import { certifiedKey } from '#node/formats/crypto/openpgp/lazy-keys.ts';
import { type CommandMeta, draftOf, errorCode, loadState, tryAppend } from '#node/storage/ledger/execute.ts';
import { type CompanyKeyPorts, companyCertifier } from './company-key.ts';
import { renewOneOpenPgp, VALIDITY_MS } from './renew-one-openpgp.ts';

const RENEW_BEFORE_MS = 30 * DAY_MS; // Partners get the next key while the old one still works.

export type EquipResult =
  | { readonly kind: 'done'; readonly fingerprint: string }
  | { readonly kind: 'refused'; readonly refusal: PersonRefusal };

/** The address must be in one of our mail domains; the caller has looked. */
export async function equipOpenPgp(
  ports: CompanyKeyPorts,
  request: {
    readonly address: string;
    readonly name: string;
    readonly language: 'en' | 'de' | 'nl' | 'fr';
    readonly atFirstNeed?: boolean;
  },
  meta: CommandMeta,
): Promise<EquipResult> {
  const address = addressKey(request.address);
  const { name, language, atFirstNeed = false } = request;
  for (let attempt = 0; ; attempt++) {
    const stored = await ports.ledger.readStream(personStream(address));
    const person = foldStream(personDecider, stored);
    const present = person.status === 'enrolled' ? person.openPgp : null;
    const lasts = (present?.notAfter ?? Infinity) > meta.atMs + RENEW_BEFORE_MS;
    const key = present && (await loadState(ports.ledger, keyRecordDecider, keyStream(present.keyId)));
    // A revoked key stays with its person until there is another one.
    if (present && key?.status === 'active') {
      if (lasts) return { kind: 'done', fingerprint: present.fingerprint };
      // The end of an imported key was its owner's to choose.
      if (!isImported(key.facts)) {
        const isDone = await renewOneOpenPgp(ports, [present.keyId], meta).catch((error) => {
          // No quorum: the key is good until its end.
          if (errorCode(error) === 'no-quorum' && (present.notAfter ?? Infinity) > meta.atMs) return true;
          throw error;
        });
        if (isDone) return { kind: 'done', fingerprint: present.fingerprint };
        continue; // Revoked meanwhile, or another gateway has renewed it.
      }
    }
    const enrolled = personDecider.decide(
      { type: 'EnrolPerson', address, name, language, atFirstNeed, at: meta.atMs },
      person,
    );
    if (enrolled.kind === 'refused') return enrolled;
    const keyId = randomUUID();
    const place = { stream: keyStream(keyId), version: 1, kind: 'KeyGenerated' };
    const made = await ports.keys.generateOpenPgp({
      userId: { name, address },
      algorithm: 'curve25519',
      subject: `person/${address}`,
      place,
      expiresInSeconds: VALIDITY_MS / 1000,
    });
    const company = await companyCertifier(ports, meta);
    const publicKey = company
      ? await certifiedKey(made.publicKey, company, 'public', meta.atMs)
      : made.publicKey;
    const generated: KeyEvent = {
      type: 'KeyGenerated',
      keyId,
      technology: 'openpgp',
      usage: 'both',
      owner: { kind: 'person', address },
      publicKey: toBase64Url(publicKey),
      fingerprint: made.fingerprint,
      secret: recordSecret(made.secret),
      at: meta.atMs,
    };
    const notAfter = meta.atMs + VALIDITY_MS;
    const equipped: PersonEvent = {
      type: 'PersonEquippedWithOpenPgp',
      openPgp: { keyId, fingerprint: made.fingerprint, notAfter },
      at: meta.atMs,
    };
    const personEvents = [...enrolled.events, equipped];
    const drafts = [
      ...personEvents.map((event, i) => draftOf(personDecider, personStream(address), event, meta, i)),
      draftOf(keyRecordDecider, place.stream, generated, meta, personEvents.length),
    ];
    await tryAppend(ports.ledger, drafts, { stream: personStream(address), version: stored.length }, attempt);
    // The next round finds it, or another one's.
  }
}
