/** A CRL that is too long for an event is rebuilt from the event log byte for byte, and OpenSSL verifies it. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import {
  caDecider,
  caStream,
  type SerialWithExpiry,
} from '#domain/pki/certificates/certificate-authority.ts';
import { readCrl } from '#node/formats/crypto/x509/crl.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { latestCrl, readCa } from '#node/pki/ca/own-ca.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { ReadModels } from '#projections/read-models.ts';
import {
  AT,
  meta,
  type ScratchGateway,
  SETTINGS,
  scratchGateway,
} from '#test/support/node/pki/ca/scratch-gateway.ts';

const DAY_MS = 86_400_000;
const SERIAL_COUNT = 20_000; // Ten thousand users with two certificates each.
const BATCH_SIZE = 5_000;
let gateway: ScratchGateway;

const ca = () => createCertificateAuthority(gateway.ports, SETTINGS);
const readIssuingCa = async () => (await readCa(gateway.ports, 'people-1'))!;
const makeSerials = (from: number): SerialWithExpiry[] =>
  Array.from({ length: BATCH_SIZE }, (_, i) => ({
    serial: (0x40000000000000000000000000000000n + BigInt(from + i)).toString(16),
    notAfter: AT + 700 * DAY_MS,
  }));

async function revokeBatch(from: number): Promise<void> {
  const command = {
    type: 'RevokeSerials',
    serials: makeSerials(from),
    reason: 'superseded',
    at: AT,
  } as const;
  const stream = caStream('people-1');
  await execute(gateway.ports.ledger, caDecider, stream, command, meta());
}

before(async () => {
  gateway = await scratchGateway();
  await ca().ensure(meta());
  for (let from = 0; from < SERIAL_COUNT; from += BATCH_SIZE) await revokeBatch(from);
});
after(() => gateway?.stop());

describe('a CRL of twenty thousand certificates', () => {
  it('is issued, and takes little space in the event log', async () => {
    assert.equal(await ca().ensureCrl(meta()), true);
    const event = (await gateway.events()).findLast(({ kind }) => kind === 'CrlIssued');
    assert.ok(event!.payload.length < 1_000);
    assert.equal(event!.schema, 2, 'the event schema that omits the entries');
  });

  it('is rebuilt as it was signed, even after further revocations and after a snapshot', async () => {
    const { state, certificate } = await readIssuingCa();
    const crl = latestCrl(state)!;
    assert.equal(readCrl(crl).isSignedBy(certificate), true);
    await revokeBatch(SERIAL_COUNT);
    const later = await readIssuingCa();
    assert.equal(later.state.crlIsDue, true);
    assert.deepEqual(latestCrl(later.state), crl);
    const models = new ReadModels();
    const restored = new ReadModels();
    for (const event of await gateway.events()) models.apply(event);
    restored.restore(structuredClone(models.save()));
    const restoredCa = [...restored.cas.listActive()].find(({ facts }) => facts.authorityId === 'people-1');
    assert.deepEqual(latestCrl(restoredCa!), crl);
  });
});
