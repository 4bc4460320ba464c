/** A fake cluster with pipelines and waiting messages, and the steps of operating it. Each step ends with the invariant. */
import assert from 'node:assert/strict';
import { cpSync, existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { prepareHandBack } from '#node/cluster/shadow/hand-back.ts';
import { markRestored } from '#node/cluster/shadow/owner/restored-spool.ts';
import type { DrainState } from '#node/cluster/shadow/protocol/drain-protocol.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { findOwners, untilTwoCopies } from '#test/support/cluster/two-copies.ts';
import { until } from '#test/support/gateway/until.ts';
import { FakeCluster, type FakeGateway } from './fake-cluster.ts';
import { fakePipeline } from './fake-pipeline.ts';

const TIMEOUT_MS = 90_000; // A gateway that was briefly busy has requested a promise, which delays a takeover.

export class WaitingWorld {
  readonly cluster: FakeCluster;
  readonly delivered: string[] = [];
  /** The invariant is checked for these. */
  readonly waiting = new Set<string>();
  readonly steps: string[] = [];
  readonly #stops = new Map<string, () => Promise<void>>();
  #serial = 0;

  private constructor(cluster: FakeCluster) {
    this.cluster = cluster;
  }

  static async of(names: readonly string[]): Promise<WaitingWorld> {
    const world = new WaitingWorld(new FakeCluster(names));
    for (const node of names) await world.start(node);
    return world;
  }

  /** A pair without a witness: `a` votes and `b` is the standby. */
  static async pair(
    takeoverAfterMs: number | 'never',
    prepare = (_: FakeCluster): void => {},
  ): Promise<WaitingWorld> {
    const settings = { cluster: { leaseTtlMs: 3000, takeoverAfterMs } };
    const world = new WaitingWorld(new FakeCluster(['a', 'b'], settings));
    world.cluster.voter = 'a';
    prepare(world.cluster);
    for (const node of ['b', 'a']) await world.start(node);
    const journalFile = join(world.cluster.at('b').layout.shadow, 'a', 'adopted.jsonl');
    await world.until(
      () => world.cluster.earlierReleases.has('a') || existsSync(journalFile),
      'the voter has not created its adoption journal',
    );
    return world;
  }

  get running(): FakeGateway[] {
    return [...this.cluster.gateways.values()];
  }

  ownerOf(spoolId: string): FakeGateway {
    const owners = findOwners(this.running, spoolId);
    assert.equal(owners.length, 1);
    return owners[0]!;
  }

  until(condition: () => boolean | Promise<boolean>, failure: string): Promise<void> {
    return until(condition, TIMEOUT_MS, () => `${failure} after: ${this.steps.join(', ')}`);
  }

  async check(step: string): Promise<void> {
    this.steps.push(step);
    await this.until(() => this.running.every(({ shadow }) => !shadow.counts().returning), 'still returning');
    await untilTwoCopies(
      this.running,
      [...this.waiting],
      TIMEOUT_MS,
      () => `after: ${this.steps.join(', ')}`,
    );
    await this.until(
      () => this.running.length < 2 || this.running.every(({ shadow }) => shadow.counts().unmirrored === 0),
      'copies not counted',
    );
  }

  /** When this resolves, every recipient that is neither quarantined nor deferred has the message. */
  async accept(node: string, ...recipients: string[]): Promise<string> {
    const id = newSpoolId(node, this.cluster.spoolOf(node).epoch, Date.now());
    await this.cluster.at(node).accept(id, Buffer.from(recipients.join(',')));
    this.waiting.add(id);
    const immediateRecipients = recipients.filter((address) => !/^(held|later)/.test(address));
    await this.until(
      () => immediateRecipients.every((address) => this.delivered.includes(`${id} ${address}`)),
      'not delivered',
    );
    await this.check(`accept on ${node}`);
    return id;
  }

  async start(node: string): Promise<void> {
    this.#stops.set(node, fakePipeline(await this.cluster.start(node), this.delivered));
  }

  async stop(node: string): Promise<void> {
    await this.#stops.get(node)?.();
    await this.cluster.end(node);
  }

  async drain(node: string): Promise<void> {
    this.cluster.depart(node);
    const isEmpty = async (): Promise<boolean> =>
      ((await this.cluster.request(node, node, 'GET', '/drain')) as DrainState).left === 0;
    await this.until(isEmpty, `${node} is not drained`);
    await this.check(`drain ${node}`);
    this.cluster.depart(null);
  }

  /** It fails, is taken over, and comes back. */
  async fail(node: string): Promise<void> {
    await this.stop(node);
    await this.check(`fail ${node}`);
    await this.start(node);
    await this.check(`start ${node}`);
  }

  /** As in a rolling upgrade, with the drain or without. */
  async restart(node: string, whileDown: () => void | Promise<void> = () => {}): Promise<void> {
    await this.#stops.get(node)?.();
    await this.cluster.end(node, { keepsLease: true });
    await whileDown();
    await this.start(node);
    await this.check(`restart ${node}`);
  }

  /** Returns the function that restores it. Nobody takes over in between, as in a pair without its voter. */
  async backUp(node: string): Promise<() => Promise<void>> {
    const { layout } = this.cluster.at(node);
    const backup = join(this.cluster.folder, `backup-${this.#serial++}`);
    await this.restart(node, () => cpSync(layout.root, backup, { recursive: true }));
    return () =>
      this.restart(node, async () => {
        rmSync(layout.root, { recursive: true });
        cpSync(backup, layout.root, { recursive: true });
        await markRestored(layout);
      });
  }

  /** It fails and is removed. Returns the new member: another machine, or the same one with its data folder. */
  async replace(node: string, folder: 'new' | 'same'): Promise<string> {
    const { layout } = this.cluster.at(node);
    await this.#stops.get(node)?.();
    await this.cluster.loseAndRemove(node);
    const joined = `n${this.#serial++}`;
    if (folder === 'new') await this.check(`remove ${node}`);
    else await prepareHandBack(layout, node);
    this.cluster.admit(joined, folder === 'same' ? node : joined);
    await this.start(joined);
    await this.check(`replace ${node} by ${joined}, ${folder} folder`);
    return joined;
  }

  async remove(): Promise<void> {
    for (const stop of this.#stops.values()) await stop();
    await this.cluster.remove();
  }
}
