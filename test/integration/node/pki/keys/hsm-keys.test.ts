/**
 * Keys in an HSM: used locally or through another gateway, and what happens while no gateway can reach them.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { constants, createPublicKey, type KeyObject, publicEncrypt, randomBytes, verify } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import pino from 'pino';
import type { HsmKeyUris } from '#domain/pki/keys/key-record.ts';
import { candidateGateways, hsmKeyRoute, requestHsmOperation } from '#node/cluster/peer/hsm-key-route.ts';
import { createPeerClient, type PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import type { ClosableRoute } from '#node/cluster/peer/link/peer-route.ts';
import { type PeerServer, startPeerServer } from '#node/cluster/peer/link/peer-server.ts';
import type { SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import { HsmError } from '#node/pki/hsm/port.ts';
import type { ForwardRequest } from '#node/pki/keys/forwarding-port.ts';
import type { GeneratedHsmKey } from '#node/pki/keys/port.ts';
import { createHsmKeyRef, HsmKeys } from '#node/pki/keys/process/hsm-keys.ts';
import { startIpcServer } from '#node/platform/ipc/server.ts';
import { scratchCa } from '#test/integration/node/cluster/peer/scratch-ca.ts';
import {
  keyEventRef,
  memoryLedger,
  type RunningKeys,
  recordResidentKey,
  runningKeys,
} from '#test/support/node/pki/keys/running-keys.ts';
import { moduleInMemory } from './module-in-memory.ts';

const PKCS1: SignatureScheme = { scheme: 'rsa-pkcs1', hash: 'sha256' };
const TBS = Buffer.from('to be signed');
const module = moduleInMemory('1');
const ledger = memoryLedger();
/** Without a module. */
const otherLedger = memoryLedger('gateway-2', ledger.events);
let withModule: RunningKeys;
let withoutModule: RunningKeys;
let generated: GeneratedHsmKey;
let publicKey: KeyObject;
const cleanUps: (() => unknown)[] = [];

before(async () => {
  withModule = await runningKeys(ledger, module);
  withoutModule = await runningKeys(otherLedger);
  const eventRef = keyEventRef('resident');
  generated = await withModule.keys.generateInHsm({ algorithm: { type: 'rsa', bits: 2048 }, eventRef });
  publicKey = createPublicKey({ key: Buffer.from(generated.publicKey), format: 'der', type: 'spki' });
  // Even before it is recorded, because its certificate is created first.
  await withModule.keys.sign({ keyId: 'resident', scheme: PKCS1, tbs: TBS });
  recordResidentKey(ledger, eventRef, generated);
  await withModule.restart();
});
after(async () => {
  for (const cleanUp of cleanUps) await cleanUp();
  await withModule.stop();
  await withoutModule.stop();
});

const signsValidly = async ({ keys }: RunningKeys): Promise<boolean> =>
  verify('sha256', TBS, publicKey, await keys.sign({ keyId: 'resident', scheme: PKCS1, tbs: TBS }));

async function assertDecrypts({ keys }: RunningKeys): Promise<void> {
  const key = randomBytes(32);
  const ciphertext = publicEncrypt({ key: publicKey, padding: constants.RSA_PKCS1_PADDING }, key);
  const request = { keyId: 'resident', transport: { scheme: 'rsa-pkcs1' }, lengthBytes: 32 } as const;
  assert.deepEqual(Buffer.from(await keys.unwrapRsa({ ...request, ciphertext })), key);
  // Each yields random bytes, and no error.
  const badCiphertexts = {
    'bad padding': randomBytes(256).fill(0, 0, 1),
    'too long': Buffer.alloc(300, 7),
    'beyond the modulus': Buffer.alloc(256, 255),
  };
  for (const [name, badCiphertext] of Object.entries(badCiphertexts)) {
    const [first, second] = await Promise.all(
      [0, 1].map(() => keys.unwrapRsa({ ...request, ciphertext: badCiphertext })),
    );
    assert.equal(first?.length, 32, name);
    assert.notDeepEqual(first, second, name);
  }
}

describe('a key in an HSM', () => {
  it('signs and decrypts like any other, also after a restart', async () => {
    assert.equal(await signsValidly(withModule), true);
    await assertDecrypts(withModule);
  });

  it('cannot be exported', async () => {
    const keys = [{ keyId: 'resident', certificates: [], friendlyName: 'alice' }];
    await assert.rejects(withModule.keys.exportPkcs12({ keys, caCertificates: [], password: 'a' }), {
      code: 'key-stays',
    });
  });

  it('does not sign with SHA-1', async () => {
    const scheme = { scheme: 'rsa-pkcs1', hash: 'sha1' } as const;
    await assert.rejects(withModule.keys.sign({ keyId: 'resident', scheme, tbs: TBS }), {
      code: 'wrong-key-type',
    });
  });

  it('is unavailable while the module is down, although software keys can still be generated', async () => {
    module.isDelayed = true;
    await assert.rejects(signsValidly(withModule), { code: 'unavailable', subcode: 'hsm-failed' });
    const eventRef = keyEventRef('another');
    const { secret } = await withModule.keys.generate({
      algorithm: { type: 'ed25519' },
      subject: 'person/b@example.org',
      eventRef,
    });
    assert.ok(secret); // Operations that need no module continue.
    module.isDelayed = false;
    assert.equal(await signsValidly(withModule), true);
  });

  it('does not sign if the module has a different key under its URI', async () => {
    const eventRef = keyEventRef('restored');
    const other = await withModule.keys.generateInHsm({ algorithm: { type: 'rsa', bits: 2048 }, eventRef });
    recordResidentKey(ledger, eventRef, { ...other, uri: generated.uri });
    await withModule.restart();
    const request = { keyId: 'restored', scheme: PKCS1, tbs: TBS };
    await assert.rejects(withModule.keys.sign(request), { code: 'unavailable', message: /a key other than/ });
  });

  it('is found when the token of a lost gateway is moved to this one', async () => {
    const eventRef = keyEventRef('moved');
    const moved = await withModule.keys.generateInHsm({ algorithm: { type: 'ed25519' }, eventRef });
    recordResidentKey(ledger, eventRef, { ...moved, gateway: 'gateway-gone' });
    await withModule.restart();
    const request = { keyId: 'moved', scheme: { scheme: 'ed25519' }, tbs: TBS } as const;
    assert.equal((await withModule.keys.sign(request)).length, 64, 'an Ed25519 signature');
  });

  it('cannot be used by a standalone gateway that cannot reach it', async () => {
    await assert.rejects(signsValidly(withoutModule), { code: 'unavailable', subcode: 'hsm-key-missing' });
  });
});

describe('a gateway whose module has the key but lacks the mechanism', () => {
  it('forwards the operation to another gateway that has the key', async () => {
    const hsm = { ...module, unwrapRsa: () => Promise.reject(new HsmError('not-supported', 'FIPS mode')) };
    const unwrapped = randomBytes(32);
    const hsmKeys = new HsmKeys({ node: 'gateway-1', hsm, forward: async () => unwrapped });
    const transport = { scheme: 'rsa-pkcs1' } as const;
    const operation = {
      do: 'unwrapRsa',
      keyId: 'resident',
      transport,
      ciphertext: TBS,
      lengthBytes: 32,
    } as const;
    const performAt = (uris: HsmKeyUris) =>
      hsmKeys.perform(createHsmKeyRef('resident', generated.publicKey, uris), operation);
    assert.equal(await performAt({ 'gateway-1': generated.uri, 'gateway-2': generated.uri }), unwrapped);
    await assert.rejects(performAt({ 'gateway-1': generated.uri }), { code: 'wrong-key-type' });
  });
});

describe('a cluster gateway that cannot reach the key', () => {
  let server: PeerServer;
  let client: PeerClient;
  let route: ClosableRoute;

  before(async () => {
    const ca = await scratchCa();
    const tls = await ca.issueTls('gateway-1', ['127.0.0.1']);
    route = hsmKeyRoute(withModule.layout);
    server = await startPeerServer({
      address: '127.0.0.1',
      port: 0,
      tls: () => tls,
      formerCertificates: () => new Map(),
      routes: [route.route],
      isMember: (node) => node === 'gateway-2',
      log: pino({ level: 'silent' }),
    });
    const clientTls = await ca.issueTls('gateway-2');
    client = createPeerClient({ tls: () => clientTls, resolveAddress: () => `127.0.0.1:${server.port}` });
    withoutModule.joinCluster();
    const peerRequests = await startIpcServer(withoutModule.layout.peerRequestSocket, {
      calls: {
        forwardHsmOperation: (forwarded: ForwardRequest) =>
          requestHsmOperation(client, ['gateway-1'], forwarded),
      },
      onError: assert.fail,
    });
    cleanUps.push(
      () => peerRequests.close(),
      () => client.close(),
      () => server.close(),
      () => route.close(),
    );
  });

  it('forwards the operation to a gateway that has the key, and both count it', async () => {
    assert.equal(await signsValidly(withoutModule), true);
    await assertDecrypts(withoutModule);
    // One signature, seven decryptions, and the standalone gateway's failed attempt in an earlier test.
    const operations = 9;
    assert.deepEqual(await withoutModule.keys.hsmKeyUsage({}), {
      forwarded: { operations, failed: 1 },
      asked: [],
    });
    const { asked: served } = await withModule.keys.hsmKeyUsage({});
    assert.deepEqual(served, [{ gateway: 'gateway-2', operations: operations - 1, failed: 0 }]);
  });

  it('forwards key generation to a gateway with an HSM', async () => {
    const eventRef = keyEventRef('made-there');
    const { gateway, uri } = await withoutModule.keys.generateInHsm({
      algorithm: { type: 'ec', curve: 'P-256' },
      eventRef,
    });
    assert.deepEqual({ gateway, uri }, { gateway: 'gateway-1', uri: 'pkcs11:serial=1;id=made-there' });
  });

  it('cannot forward an operation with a key that is sealed in the event log', async () => {
    const eventRef = keyEventRef('sealed');
    await withModule.keys.generate({
      algorithm: { type: 'rsa', bits: 2048 },
      subject: 'person/c@example.org',
      eventRef,
    });
    const operation = { do: 'sign', keyId: 'sealed', scheme: PKCS1, tbs: TBS } as const;
    await assert.rejects(requestHsmOperation(client, ['gateway-1'], { gateways: null, operation }), {
      code: 'unavailable',
    });
  });

  it('tries running gateways first, and never a witness or a removed gateway', async () => {
    const members = [
      { node: 'dead', role: 'voter', alive: false },
      { node: 'gateway-2', role: 'voter', alive: true },
      { node: 'witness', role: 'witness', alive: true },
      { node: 'running', role: 'voter', alive: true },
    ] as const;
    assert.deepEqual(candidateGateways({ self: 'gateway-2', members }), ['running', 'dead']);
    const operation = { do: 'sign', keyId: 'resident', scheme: PKCS1, tbs: TBS } as const;
    await assert.rejects(requestHsmOperation(client, ['running'], { gateways: ['gateway-1'], operation }), {
      subcode: 'hsm-key-lost',
      message: /no gateway has a token with it$/,
    });
  });

  it('tries the next gateway if a module lacks the mechanism, and gives up only if all do', async () => {
    const lacksMechanism = {
      status: 409,
      body: Buffer.from('{"code":"wrong-key-type","message":"lacks it"}'),
    };
    const request: PeerClient['request'] = (node, forwarded) =>
      node === 'lacking' ? Promise.resolve(lacksMechanism as never) : client.request(node, forwarded);
    const operation = { do: 'sign', keyId: 'resident', scheme: PKCS1, tbs: TBS } as const;
    const requestOperation = (...members: string[]) =>
      requestHsmOperation({ request }, members, { gateways: null, operation });
    await assert.doesNotReject(requestOperation('lacking', 'gateway-1'));
    await assert.rejects(requestOperation('lacking'), { code: 'wrong-key-type' });
    module.isDelayed = true;
    await assert.rejects(requestOperation('lacking', 'gateway-1'), { code: 'unavailable' });
    module.isDelayed = false;
  });

  it('reports the key as unavailable until the remote module is back', async () => {
    module.isDelayed = true;
    await assert.rejects(signsValidly(withoutModule), { code: 'unavailable', subcode: 'hsm-failed' });
    module.isDelayed = false;
    assert.equal(await signsValidly(withoutModule), true);
  });
});
