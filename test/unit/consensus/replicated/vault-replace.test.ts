/**
 * A replaced vault value is the same on all gateways, and a gateway that was down does not bring back the old one.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { ScratchCluster, type ScratchGateway } from '#test/support/consensus/replicated/scratch-cluster.ts';
import { until } from '#test/support/gateway/until.ts';

const NAME = 'data-key/ada';
const [valueA, valueB, valueC] = ['one', 'two', 'three'].map((text) => Buffer.from(text)) as [
  Buffer,
  Buffer,
  Buffer,
];
const REPLICATION_TIMEOUT_MS = 20_000;
let cluster: ScratchCluster;
let first: ScratchGateway;
let second: ScratchGateway;

before(async () => {
  cluster = await ScratchCluster.form();
  first = await cluster.join();
  second = await cluster.join();
});
after(() => cluster.dispose());

async function waitForValue(gateway: ScratchGateway, value: Buffer | null): Promise<void> {
  const hasValue = async (): Promise<boolean> => {
    const found = await gateway.log.vault.get(NAME);
    return value === null ? found === null : found !== null && Buffer.compare(found, value) === 0;
  };
  await until(hasValue, REPLICATION_TIMEOUT_MS, () => `not ${value}`);
}

describe('a replaced vault value', () => {
  it('reaches all gateways, and is written only if the old value is the expected one', async () => {
    await first.log.vault.put(NAME, valueA);
    await waitForValue(second, valueA);
    assert.equal(await second.log.vault.replace(NAME, valueC, valueB), false);
    assert.equal(await second.log.vault.replace(NAME, valueA, valueB), true);
    assert.equal(await first.log.vault.replace(NAME, valueA, valueC), false);
    await waitForValue(first, valueB);
    assert.deepEqual(await second.log.vault.names('data-key/'), [NAME]);
  });

  it('is erased permanently, even if a gateway that was down still holds the previous value', async () => {
    await second.log.close();
    assert.equal(await first.log.vault.replace(NAME, valueB, valueC), true);
    await first.log.vault.delete(NAME);
    second.log = await cluster.open(second);
    await waitForValue(second, null);
    await waitForValue(first, null);
  });
});
