/** Passwords of sender-recipient pairs, with the real log and the real `keys` process. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { LogError } from '#consensus/event-log.ts';
import { currentPassword, pdfPairDecider, pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import { DEFAULT_PDF_POLICY } from '#domain/partners/pdf/pdf-policy.ts';
import { logIn } from '#node/partners/pdf-passwords/pair-login.ts';
import {
  ensurePassword,
  type PairId,
  type PairPorts,
  readPair,
  setPassword,
} from '#node/partners/pdf-passwords/pair-passwords.ts';
import { createPdfKeysClient } from '#node/pki/keys/client.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { AT, meta, type ScratchGateway, scratchGateway } from '#test/support/node/pki/ca/scratch-gateway.ts';

let gateway: ScratchGateway;
let pdfKeys: ReturnType<typeof createPdfKeysClient>;
before(async () => {
  gateway = await scratchGateway();
  pdfKeys = createPdfKeysClient(gateway.layout);
});
after(async () => {
  pdfKeys.close();
  await gateway.stop();
});

let pairCount = 0;
const newPair = (): PairId => {
  pairCount += 1;
  return { sender: 'alice@example.org', recipient: `bob${pairCount}@partner.example` };
};

async function createPassword(
  pair: PairId,
  spoolId: string,
  ports: PairPorts = gateway.ports,
): Promise<number> {
  const request = meta({ requestId: `pdf|${spoolId}`, actor: 'node/gw' });
  const result = await ensurePassword(ports, DEFAULT_PDF_POLICY, pair, spoolId, request);
  return result.kind === 'done' ? result.password.version : assert.fail(result.refusal);
}
const decryptPassword = (pair: PairId, version: number): Promise<string> =>
  pdfKeys.pdfPassword({ stream: pdfPairStream(pair.sender, pair.recipient), version });

describe('the password of a new pair', () => {
  it('is generated once if several gateways send to the recipient at the same time', async () => {
    const pair = newPair();
    const versions = await Promise.all([1, 2, 3, 4].map((n) => createPassword(pair, `gw${n}.1.mail`)));
    assert.deepEqual(versions, [1, 1, 1, 1]);
    assert.match(await decryptPassword(pair, 1), /^\d{25}$/);
  });

  it('is kept when the message that created it is processed again', async () => {
    const pair = newPair();
    await createPassword(pair, 'gw.1.retaken');
    const original = await decryptPassword(pair, 1);
    await createPassword(pair, 'gw.1.retaken');
    assert.equal((await readPair(gateway.ports.ledger, pair)).version, 1);
    assert.equal(await decryptPassword(pair, 1), original);
  });

  it('cannot be created without a quorum, while a known pair still gets its password', async () => {
    const withoutQuorum: PairPorts = {
      keys: gateway.ports.keys,
      ledger: {
        readStream: gateway.ports.ledger.readStream,
        append: async () => {
          throw new LogError('no-quorum', 'cut off');
        },
      },
    };
    const known = newPair();
    await createPassword(known, 'gw.1.known');
    assert.equal(await createPassword(known, 'gw.1.second', withoutQuorum), 1);
    await assert.rejects(createPassword(newPair(), 'gw.1.new', withoutQuorum), { code: 'no-quorum' });
  });

  it("is found again if the log's response was lost", async () => {
    const pair = newPair();
    let appendCount = 0;
    const lossyPorts: PairPorts = {
      keys: gateway.ports.keys,
      ledger: {
        readStream: gateway.ports.ledger.readStream,
        async append(...args) {
          const done = await gateway.ports.ledger.append(...args);
          appendCount += 1;
          if (appendCount === 1) throw new LogError('unresolved', 'no response');
          return done;
        },
      },
    };
    assert.equal(await createPassword(pair, 'gw.1.lost', lossyPorts), 1);
    assert.ok(appendCount >= 1);
    assert.equal((await readPair(gateway.ports.ledger, pair)).version, 1);
  });

  it('is replaced after it was voided, even for the same message, and the old one is kept', async () => {
    const pair = newPair();
    await createPassword(pair, 'gw.1.again');
    const old = await decryptPassword(pair, 1);
    const stream = pdfPairStream(pair.sender, pair.recipient);
    const command = { type: 'VoidPdfPassword', by: 'operator', at: AT } as const;
    await execute(gateway.ports.ledger, pdfPairDecider, stream, command, meta());
    assert.equal(await createPassword(pair, 'gw.1.again'), 3);
    assert.notEqual(await decryptPassword(pair, 3), old);
    assert.equal(await decryptPassword(pair, 1), old);
  });
});

describe('a password that a user supplies', () => {
  const supplied = { password: 'Über den Wölken 7', origin: 'stated', spoolId: 'gw.1.stated' } as const;
  it('replaces the generated one, once per message', async () => {
    const pair = newPair();
    await createPassword(pair, 'gw.1.first');
    for (let run = 0; run < 2; run++) {
      const done = await setPassword(gateway.ports, DEFAULT_PDF_POLICY, pair, supplied, meta());
      assert.equal(done.kind, 'done');
    }
    const state = await readPair(gateway.ports.ledger, pair);
    assert.equal(state.version, 2);
    assert.equal(await decryptPassword(pair, currentPassword(state, AT)?.version ?? 0), supplied.password);
  });
  it('is rejected if it is too short', async () => {
    const weak = { ...supplied, password: 'short' };
    const refused = await setPassword(gateway.ports, DEFAULT_PDF_POLICY, newPair(), weak, meta());
    assert.deepEqual(refused, { kind: 'refused', refusal: 'too-short' });
  });
});

describe('the keys process', () => {
  it('shows a password to an operator only immediately after a reason is recorded', async () => {
    const pair = newPair();
    await createPassword(pair, 'gw.1.shown');
    const stream = pdfPairStream(pair.sender, pair.recipient);
    const readShownPassword = (shownVersion: number): Promise<string> =>
      gateway.ports.keys.showPdfPassword({ stream, shownVersion });
    await assert.rejects(readShownPassword(1), { code: 'no-such-key' });
    const recordShowRequest = async (reason: string, atMs: number): Promise<number> => {
      const command = { type: 'ShowPdfPassword', password: 1, at: atMs } as const;
      const done = await execute(
        gateway.ports.ledger,
        pdfPairDecider,
        stream,
        command,
        meta({ reason, atMs }),
      );
      return done.kind === 'done' ? done.version : assert.fail(done.refusal);
    };
    assert.equal(
      await readShownPassword(await recordShowRequest('the partner lost it', Date.now())),
      await decryptPassword(pair, 1),
    );
    await assert.rejects(readShownPassword(await recordShowRequest('', Date.now())), { code: 'malformed' });
    await assert.rejects(readShownPassword(await recordShowRequest('long ago', Date.now() - 3_600_000)), {
      code: 'malformed',
    });
  });

  it('does not reveal a password on the socket for other processes', async (t) => {
    const { keys } = gateway.ports;
    assert.ok(!('pdfPassword' in keys));
    const client = createIpcClient(gateway.layout.keysSocket);
    t.after(() => client.close());
    await assert.rejects(client.call('pdfPassword', {}), { code: 'no-such-method' });
  });

  it('does not decrypt a password whose event was copied to another pair', async () => {
    const pairA = newPair();
    const pairB = newPair();
    await createPassword(pairA, 'gw.1.one');
    await assert.rejects(decryptPassword(pairB, 1), { code: 'no-such-key' });
    const events = await gateway.ports.ledger.readStream(pdfPairStream(pairA.sender, pairA.recipient));
    const [first] = events;
    if (!first) assert.fail();
    const { id: _id, stream: _stream, position: _position, ...rest } = first;
    const stream = pdfPairStream(pairB.sender, pairB.recipient);
    const { kind, schema, atMs, actor, reason, payload } = rest;
    const moved = { id: 'moved', stream, kind, schema, atMs, actor, reason, payload };
    await gateway.ports.ledger.append([moved], { stream, version: 0 });
    await assert.rejects(decryptPassword(pairB, 1), { code: 'malformed' });
  });
});

describe('a login', () => {
  const attempt = (pair: PairId, password: string, atMs = AT) =>
    logIn(gateway.ports, pair, { password, messageSentAtMs: 0 }, meta({ atMs, actor: 'portal' }));
  it('accepts the password with spaces between its digits, but no other password or pair', async () => {
    const pair = newPair();
    await createPassword(pair, 'gw.1.login');
    const password = await decryptPassword(pair, 1);
    assert.deepEqual(await attempt(pair, password.replace(/\d{5}(?!$)/g, '$& ')), {
      kind: 'authenticated',
      passwordVersion: 1,
    });
    assert.deepEqual(await attempt(pair, `${password}x`), { kind: 'wrong' });
    assert.deepEqual(await attempt(newPair(), password), { kind: 'wrong' });
  });
  it('is not counted while the password cannot be compared', async () => {
    const pair = newPair();
    await createPassword(pair, 'gw.1.down');
    const password = await decryptPassword(pair, 1);
    const ports = {
      ...gateway.ports,
      keys: { checkPdfPassword: () => Promise.reject(new Error('keys is down')) },
    };
    for (let count = 0; count < 4; count++)
      await assert.rejects(
        logIn(ports, pair, { password, messageSentAtMs: 0 }, meta({ atMs: AT })),
        /keys is down/,
      );
    assert.equal((await attempt(pair, password)).kind, 'authenticated');
  });
  it('is locked for five seconds after three wrong passwords, even if all arrive at once', async () => {
    const pair = newPair();
    await createPassword(pair, 'gw.1.guess');
    const guesses = await Promise.all(Array.from({ length: 8 }, (_, n) => attempt(pair, `guess ${n}`)));
    assert.equal(guesses.filter((g) => g.kind === 'wrong').length, 3);
    const correctPassword = await decryptPassword(pair, 1);
    const locked = await attempt(pair, correctPassword, AT + 4_000);
    assert.deepEqual(locked, { kind: 'locked', untilMs: AT + 5_000 });
    assert.equal((await attempt(pair, correctPassword, AT + 5_000)).kind, 'authenticated');
    assert.equal(
      (await attempt(pair, 'wrong again', AT + 5_001)).kind,
      'wrong',
      'the count of failures starts again',
    );
  });
});
