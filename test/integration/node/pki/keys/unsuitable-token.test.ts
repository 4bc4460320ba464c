/** Tokens that look sound but are not: what the gateway reports, and what it records in the log. */
import assert from 'node:assert/strict';
import { readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, describe, it } from 'node:test';
import pino from 'pino';
import pkcs11 from 'pkcs11js';
import {
  findUnmetTokenPrerequisites,
  KEY_STORE_STREAM,
  keyStoreDecider,
} from '#domain/cluster/master-key-store.ts';
import { listPrerequisites } from '#node/admin/cli/commands/master-key.ts';
import { masterKeyService } from '#node/admin/features/pki/master-key/master-key-service.ts';
import { checkToken } from '#node/pki/hsm/process/check-token.ts';
import { createRejectedPinStore } from '#node/pki/hsm/process/pin.ts';
import { createSessionPool } from '#node/pki/hsm/process/session-pool.ts';
import { createHsmToken } from '#node/pki/hsm/process/token.ts';
import { MasterKeyJob, type MasterKeyJobPorts } from '#node/pki/keys/process/master-key-job.ts';
import { OwnToken } from '#node/pki/keys/process/own-token.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { faultyModule } from '#test/support/node/pki/hsm/faulty-module.ts';
import { softHsm } from '#test/support/node/pki/hsm/softhsm.ts';
import { type MemoryLedger, memoryLedger } from '#test/support/node/pki/keys/running-keys.ts';

const node = 'gateway-1';
const soft = softHsm();
const faulty = faultyModule(soft);
const tokensFolder = join(soft.folder, 'tokens');
const { settings } = soft.makeToken(node);
const folder = join(tokensFolder, readdirSync(tokensFolder)[0]!);
const pool = createSessionPool({ ...settings, module: faulty.module }, 1);
const log = pino({ level: 'silent' });
const rejectedPins = createRejectedPinStore(join(soft.folder, 'refused'));
const hsm = createHsmToken(pool, { pin: settings.pin, rejectedPins, timeoutMs: 20_000, sessionsMax: 1, log });
const meta = { requestId: 'a', actor: 'operator/admin', reason: 'a test', atMs: 1 };

afterEach(() => faulty.setFaults());
after(async () => {
  await pool.stop();
  soft.remove();
});

const publishToken = (ledger: MemoryLedger) => new OwnToken({ node, ledger, hsm }).publish();

describe('a module that fails now and then while it creates a key', () => {
  it('is retried twice', async (t) => {
    await hsm.sealingKeys({}); // Logs in.
    const failedResult = async () => ({ kind: 'failed', message: 'CKR_GENERAL_ERROR' });
    const request = { id: 'retried', algorithm: { type: 'ec', curve: 'P-256' } };
    t.mock.method(pool, 'run', failedResult, { times: 3 });
    await assert.rejects(hsm.generate(request), /CKR_GENERAL_ERROR/);
    t.mock.method(pool, 'run', failedResult, { times: 2 });
    const { uri } = await hsm.generate(request);
    assert.equal(await hsm.findKey(request), uri);
    await hsm.remove({ uri });
  });
});

describe('a token that is initialised again while the gateway runs', () => {
  it('is published again with its new wrapping key', async (t) => {
    const token = new OwnToken({ node, ledger: memoryLedger(), hsm });
    const publishedKey = async () => (await token.publish()).tokens[0].wrappingKey;
    const before = await publishedKey();
    await token.forgetIfReplaced();
    assert.equal(await publishedKey(), before);
    t.mock.method(hsm, 'wrappingKey', async () => Buffer.from('new'));
    await token.forgetIfReplaced();
    assert.equal(await publishedKey(), Buffer.from('new').toString('base64url'));
  });
});

describe('a token that cannot restrict the wrapping of private keys', () => {
  const FAULTS = [
    ['ignores', 'CKA_WRAP_WITH_TRUSTED', /ignores CKA_WRAP_WITH_TRUSTED/],
    ['rejects', 'CKA_WRAP_WITH_TRUSTED', /rejects CKA_WRAP_WITH_TRUSTED/],
    ['ignores', 'CKA_MODIFIABLE', /ignores CKA_MODIFIABLE/],
    ['ignores', 'CKA_COPYABLE', /ignores CKA_COPYABLE/],
    ['ignores', 'CKA_ALLOWED_MECHANISMS', /ignores CKA_ALLOWED_MECHANISMS/],
    ['rejects', 'CKA_ALLOWED_MECHANISMS', /cannot wrap NIST curve keys \(CKR_ATTRIBUTE_TYPE_INVALID/],
    ['wrap', 'CKR_KEY_NOT_WRAPPABLE', /cannot wrap NIST curve keys \(CKR_KEY_NOT_WRAPPABLE/],
  ];
  for (const [fault, constant, limit] of FAULTS)
    it(`names the cause: ${fault} ${constant}`, async () => {
      faulty.setFaults(`${fault} ${pkcs11[constant]}`);
      assert.match((await hsm.findWrappingLimit({ type: 'ec' })) ?? 'no limit', limit);
    });
});

describe("a token that ignores a key's protection attributes", () => {
  const IGNORES_PROTECTION = `ignores ${pkcs11.CKA_WRAP_WITH_TRUSTED}`;
  const beginMove = (ledger: MemoryLedger) => {
    const command = { type: 'BeginKeyMove', to: 'token', gateways: [node], at: 1 } as const;
    return execute(ledger, keyStoreDecider, KEY_STORE_STREAM, command, meta);
  };

  it('is rejected as the store of the cluster key, with the reason', async () => {
    faulty.setFaults(IGNORES_PROTECTION);
    const ledger = memoryLedger();
    await publishToken(ledger);
    const cluster = { view: async () => ({ members: [{ node, name: node, role: 'gateway' }] }) };
    const status = await masterKeyService({ ledger, cluster } as never).status();
    assert.match(listPrerequisites(status).join(), /CKA_WRAP_WITH_TRUSTED/);
    assert.equal(status.missing[0]?.givesKeyAway, true);
    assert.match(JSON.stringify(await beginMove(ledger)), /not-ready/);
  });

  it('does not get the cluster key from a move that was started for the token that it replaced', async () => {
    const ledger = memoryLedger();
    await publishToken(ledger);
    assert.equal((await beginMove(ledger)).kind, 'done');
    faulty.setFaults(IGNORES_PROTECTION);
    const job = new MasterKeyJob({
      node,
      ledger,
      log,
      isLeader: async () => true,
      token: new OwnToken({ node, ledger, hsm }),
      clusterKey: { importIntoToken: async () => true },
    } as unknown as MasterKeyJobPorts);
    await job.poll();
    assert.match(job.problem, /lacks CKA_WRAP_WITH_TRUSTED/);
  });

  it('is acceptable if it wraps no key at all, and keeps nothing from the test', async () => {
    await publishToken(memoryLedger());
    const before = readdirSync(folder);
    faulty.setFaults(IGNORES_PROTECTION, 'stored 1', `wrap ${pkcs11.CKR_MECHANISM_INVALID}`);
    assert.deepEqual(findUnmetTokenPrerequisites(await publishToken(memoryLedger()), [node]), []);
    assert.deepEqual(readdirSync(folder), before);
  });

  it('is not considered sound if it disappears during the test', async () => {
    faulty.setFaults(IGNORES_PROTECTION, `wrap ${pkcs11.CKR_DEVICE_REMOVED}`);
    await assert.rejects(publishToken(memoryLedger()), { code: 'unavailable' });
  });
});

describe('a token that rejects an attribute of sealing keys', () => {
  const checkTokenByUse = async () => new Map((await checkToken(hsm)).map((row) => [row.use, row]));

  it('is usable for a standalone gateway, but not in a cluster, if it rejects CKA_WRAP_WITH_TRUSTED', async () => {
    faulty.setFaults(`rejects ${pkcs11.CKA_WRAP_WITH_TRUSTED}`);
    const state = await publishToken(memoryLedger());
    assert.deepEqual(findUnmetTokenPrerequisites(state, [node]), []);
    const other = { node: 'gateway-2', token: 'another', wrappingKey: 'AA', trusts: [node] };
    assert.deepEqual(findUnmetTokenPrerequisites({ tokens: [...state.tokens, other] }, [node, other.node]), [
      { node, missing: 'mechanism', mechanism: 'support for CKA_WRAP_WITH_TRUSTED' },
    ]);
    const rows = await checkTokenByUse();
    assert.equal(rows.get('seal')?.problem, null);
    assert.equal(rows.get('guard')?.problem, null);
    assert.equal(rows.get('move-sealing-key')?.problem, 'the token rejects CKA_WRAP_WITH_TRUSTED');
  });

  it('is reported with any other attribute that it rejects, and the `guard` check counts as not tried', async () => {
    faulty.setFaults(`rejects ${pkcs11.CKA_UNWRAP}`);
    const ledger = memoryLedger();
    await publishToken(ledger);
    const cluster = { view: async () => ({ members: [{ node, name: node, role: 'gateway' }] }) };
    const status = await masterKeyService({ ledger, cluster } as never).status();
    assert.match(listPrerequisites(status).join(), /its token lacks support for CKA_UNWRAP/);
    const rows = await checkTokenByUse();
    assert.equal(rows.get('seal')?.problem, 'the token rejects CKA_UNWRAP');
    assert.equal(rows.get('guard')?.notTried, true);
  });
});

describe('SoftHSM whose folder is briefly absent', () => {
  async function whileAbsent(path: string, call: () => Promise<unknown>): Promise<void> {
    const away = join(soft.folder, 'away');
    renameSync(path, away);
    await call().finally(() => renameSync(away, path));
  }

  it('is neither ready nor empty, whichever call comes first, and has its keys afterwards', async () => {
    await hsm.generateSealingKey({ id: 'a' });
    const publicKey = await hsm.wrappingKey({});
    const seal = () => hsm.seal({ id: 'a', name: 'a', secret: Buffer.alloc(1) });
    const assertUnavailable = (pending: Promise<unknown>) => assert.rejects(pending, { code: 'unavailable' });
    const calls = [
      async () => assert.notEqual((await hsm.status({})).state, 'ready'),
      () => assertUnavailable(hsm.isTrusted({ publicKey })),
      () => assertUnavailable(hsm.findKey({ id: 'a' })),
      () => assertUnavailable(seal()),
    ];
    for (const path of [folder, tokensFolder])
      for (const call of calls) {
        await whileAbsent(path, call);
        assert.deepEqual(await hsm.sealingKeys({}), ['a']);
        assert.equal((await hsm.status({})).state, 'ready');
        await seal();
      }
  });

  it('is not reported as having withdrawn its trust', async () => {
    const ledger = memoryLedger();
    const publishCommand = {
      type: 'PublishToken',
      token: 'pkcs11:',
      wrappingKey: 'a2V5',
      trusts: [],
      at: 1,
    } as const;
    await execute(ledger, keyStoreDecider, KEY_STORE_STREAM, { ...publishCommand, node: 'other' }, meta);
    let isTrusted: typeof hsm.isTrusted = async () => true;
    const ownToken = new OwnToken({
      node,
      ledger,
      hsm: { ...hsm, isTrusted: (request) => isTrusted(request) },
    });
    const before = await ownToken.publish();
    const publicKey = await hsm.wrappingKey({});
    isTrusted = () => hsm.isTrusted({ publicKey });
    await whileAbsent(folder, async () => assert.deepEqual(await ownToken.publish(), before));
  });
});
