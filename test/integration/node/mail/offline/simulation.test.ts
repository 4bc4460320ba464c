/**
 * Seeded runs of both sides of a cut: the same few users and recipients on both, restarts of the standby, and merges that
 * are interrupted by further cuts. Set SEALGATE_SEEDS to run more than the default.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import { subscribeReadModels } from '#node/storage/ledger/models-feed.ts';
import { ReadModels } from '#projections/read-models.ts';
import { seededRandom } from '#test/support/fault/seeded-random.ts';
import { type CutPair, cutPair } from '#test/support/node/mail/offline/cut-pair.ts';
import { bothSides, SENDER, type Side } from './both-sides.ts';

const SEEDS = Number(process.env.SEALGATE_SEEDS ?? 3);
const STEP_COUNT = 40;

let pair: CutPair;

before(async () => {
  pair = await cutPair();
});
after(() => pair?.stop());

/** A key or password that has left a gateway, in a signature or a notice. */
interface Issued {
  readonly address: string;
  /** `lost` once an erasure must have destroyed it, and `either` if the order of the two is undefined. */
  fate: 'kept' | 'lost' | 'either';
  isUsable(side: Side): Promise<boolean>;
}

async function simulate(seed: number): Promise<void> {
  const random = seededRandom(seed * 7919);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
  const sides = bothSides(pair);
  const users = [0, 1].map((n) => `user-${seed}-${n}@example.org`);
  const recipients = [0, 1, 2].map((n) => `client-${seed}-${n}@partner.example`);
  const issued: Issued[] = [];
  /** The erasures that the standby has not heard of. */
  const unseenErasures = new Set<string>();
  const getFate = (side: Side, address: string) =>
    side === 'standby' && unseenErasures.has(address) ? 'either' : 'kept';
  const nullIfErased = (error: { code?: string }) => {
    // `malformed` if the address has since got a new data key.
    if (error.code !== 'no-such-key' && error.code !== 'malformed') throw error;
    return null;
  };

  async function sendPdf(side: Side): Promise<void> {
    const address = pick(recipients);
    const pdf = await sides.pdf(side, address).catch(nullIfErased);
    if (!pdf) return assert.ok(unseenErasures.has(address));
    const isUsable = async (checkedSide: Side) =>
      (await sides.readPassword(checkedSide, address, pdf.version).catch(nullIfErased)) === pdf.text;
    issued.push({ address, fate: getFate(side, address), isUsable });
  }

  async function sign(side: Side): Promise<void> {
    const address = pick(users);
    const keyId = await sides.sign(side, address, pick(['smime', 'openpgp']));
    if (keyId === null) return;
    const isUsable = async (checkedSide: Side) => {
      const key = pair[checkedSide].models.ownKeys
        .listByAddress(address)
        .find(({ facts }) => facts.keyId === keyId);
      return (
        key !== undefined &&
        (await pair.voter.ledger.vault.get(`data-key/${key.facts.secret?.subject}`)) !== null
      );
    };
    issued.push({ address, fate: getFate(side, address), isUsable });
  }

  async function erase(): Promise<void> {
    const address = pick([...users, ...recipients]);
    if (!issued.some((item) => item.address === address && item.fate !== 'lost')) return;
    await sides.erase(address);
    if (pair.isCut() || (await pair.standby.journal.read())) unseenErasures.add(address);
    for (const item of issued) if (item.address === address) item.fate = 'lost';
  }

  async function heal(writes?: number): Promise<void> {
    await pair.heal(writes);
    if (await pair.standby.journal.read()) await pair.cut();
    else unseenErasures.clear();
  }

  const pickSide = (): Side => pick(['voter', 'standby', 'standby']);
  const steps: [weight: number, step: () => Promise<unknown>][] = [
    [8, () => sendPdf(pickSide())],
    [4, () => sign(pickSide())],
    [2, () => sides.choose(pickSide(), pick(recipients), `Seven green boats ${Math.floor(random() * 1e6)}`)],
    [3, () => sides.voidPassword(pickSide(), pick(recipients))],
    [1, erase],
    [1, () => pair.restartStandby()],
    [3, () => (pair.isCut() ? heal(1 + Math.floor(random() * 8)) : pair.cut())],
  ];
  await pair.cut();
  for (let n = 0; n < STEP_COUNT; n++)
    await pick(steps.flatMap(([weight, step]) => Array(weight).fill(step)))();
  await heal();

  assert.equal(await pair.standby.journal.read(), null);
  for (const checkedSide of ['voter', 'standby'] as const) {
    await sides.caughtUp(checkedSide);
    for (const { address, fate, isUsable } of issued)
      if (fate !== 'either')
        assert.equal(
          await isUsable(checkedSide),
          fate === 'kept',
          `${address} on the ${checkedSide}: ${fate}`,
        );
  }
  const replayed = new ReadModels();
  await (
    await subscribeReadModels(
      { ...pair.voter.ledger, snapshots: { load: async () => null, save: async () => {} } },
      replayed,
    )
  ).stop();
  const { models } = pair.standby;
  assert.equal(models.position, replayed.position);
  for (const address of users) {
    assert.deepEqual(models.users.getState(address), replayed.users.getState(address));
    assert.deepEqual(models.ownKeys.listByAddress(address), replayed.ownKeys.listByAddress(address));
  }
  for (const address of recipients) {
    const { passwords } = replayed.pdf.getPair(SENDER, address);
    assert.deepEqual(models.pdf.getPair(SENDER, address).passwords, passwords);
    assert.ok(passwords.filter(({ until }) => until === null).length <= 1, pdfPairStream(SENDER, address));
  }
}

describe('the two gateways of a partitioned pair', () => {
  for (let seed = 1; seed <= SEEDS; seed++)
    it(`lose no key or password that was not erased, and end in the same state (seed ${seed})`, () =>
      simulate(seed));
});
