/**
 * The company's OpenPGP key, which certifies its users' keys so that a partner who trusts it need not compare each
 * fingerprint. It is created on first use.
 *
 * It has no address, because nobody writes to it, and no expiry, because partners trust it by hand.
 */

import { randomUUID } from 'node:crypto';
import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { DEFAULT_TEMPLATE, templateDecider, templateStream } from '#domain/partners/pdf/template-record.ts';
import { COMPANY_KEY_STREAM, companyKeyDecider } from '#domain/pki/keys/company-key.ts';
import { type KeyEvent, keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { OpenPgpSigner } from '#node/formats/crypto/openpgp/signature-packet.ts';
import { attributeValues } from '#node/formats/crypto/x509/distinguished-name.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { EXAMPLE_ORGANIZATION } from '#node/platform/config/setting-defaults.ts';
import {
  appendWithRetry,
  type CommandMeta,
  errorCode,
  execute,
  isLogReadOnly,
  loadState,
  metaForStep,
  toNewEvent,
} from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { generateOpenPgpKey } from './generate-key.ts';
import { readCa } from './own-ca.ts';

const OWNER = { kind: 'authority', id: 'openpgp' } as const;
const SUBJECT = `authority/${OWNER.id}`;

export interface CompanyKeyPorts {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly keys: Pick<
    KeysPort,
    'generateOpenPgp' | 'extendOpenPgp' | 'generateOpenPgpInHsm' | 'extendOpenPgpInHsm' | 'openPgpSign'
  >;
}

/** Returns null while the key cannot be recorded, as with older gateways in the cluster. User keys are then not certified. */
export async function getCompanyCertifier(
  ports: CompanyKeyPorts,
  meta: CommandMeta,
): Promise<OpenPgpSigner | null> {
  for (;;) {
    const stored = await ports.ledger.readStream(COMPANY_KEY_STREAM);
    const currentKeyId = foldStream(companyKeyDecider, stored);
    const key = currentKeyId && (await loadState(ports.ledger, keyRecordDecider, keyStream(currentKeyId)));
    if (key && key.status === 'active') {
      const { keyId, publicKey } = key.facts;
      return { keyId, publicKey: fromBase64Url(publicKey), keys: ports.keys };
    }
    try {
      await createCompanyKey(ports, meta, stored.length);
    } catch (error) {
      if (isLogReadOnly(error)) return null;
      if (errorCode(error) !== 'version-conflict') throw error; // Another gateway was first.
    }
  }
}

/** Retires the key and creates its successor, unless it has one already. Its certifications stay valid. */
export async function replaceCompanyKey(
  ports: CompanyKeyPorts,
  keyId: string,
  meta: CommandMeta,
): Promise<void> {
  const stored = await ports.ledger.readStream(COMPANY_KEY_STREAM);
  if (foldStream(companyKeyDecider, stored) === keyId) await createCompanyKey(ports, meta, stored.length);
  const retire = { type: 'RetireKey', at: meta.atMs } as const;
  await execute(ports.ledger, keyRecordDecider, keyStream(keyId), retire, meta);
}

async function createCompanyKey(ports: CompanyKeyPorts, meta: CommandMeta, version: number): Promise<void> {
  const keyId = randomUUID();
  const eventRef = { stream: keyStream(keyId), version: 1, kind: 'KeyGenerated' };
  const created = await generateOpenPgpKey(ports, {
    userId: { name: `${await readCompanyName(ports)} (certifies keys)` },
    certifiesOnly: true,
    subject: SUBJECT,
    eventRef,
    expiresInSeconds: 0,
  });
  const generated: KeyEvent = {
    type: 'KeyGenerated',
    keyId,
    technology: 'openpgp',
    usage: 'authority',
    owner: OWNER,
    publicKey: toBase64Url(created.publicKey),
    fingerprint: created.fingerprint,
    ...created.storage,
    at: meta.atMs,
  };
  const chosen = { type: 'CompanyKeyChosen', keyId, at: meta.atMs } as const;
  const stepMeta = metaForStep(meta, 'company-key');
  const newEvents = [
    toNewEvent(companyKeyDecider, COMPANY_KEY_STREAM, chosen, stepMeta, 0),
    toNewEvent(keyRecordDecider, eventRef.stream, generated, stepMeta, 1),
  ];
  await appendWithRetry(ports.ledger, newEvents, { stream: COMPANY_KEY_STREAM, version });
}

/** The organisation name of the built-in CA or, in place of the example name, that of the default branding. */
async function readCompanyName({ ledger }: CompanyKeyPorts): Promise<string> {
  const subject = (await readCa({ ledger }))?.certificate.subject;
  const [organization] = subject ? attributeValues(subject, OID.organizationName) : [];
  if (organization !== EXAMPLE_ORGANIZATION) return organization ?? 'Sealgate';
  const branding = await loadState(ledger, templateDecider, templateStream(DEFAULT_TEMPLATE));
  return branding?.company || organization;
}
