/** The ordered history of requests and responses, and the invariants that it must satisfy at the end. */
import assert from 'node:assert/strict';
import { NO_HASH } from '#consensus/event-codec.ts';
import type { AppendResult, ExpectedVersion, NewEvent, StoredEvent } from '#consensus/event-log.ts';

export type Outcome =
  | { readonly kind: 'recorded'; readonly appended: AppendResult }
  /** Definitely not applied. `actual` comes from a failed expectation. */
  | { readonly kind: 'refused'; readonly actual: bigint }
  | { readonly kind: 'failed' }
  | { readonly kind: 'unknown' };

export interface AppendCall {
  readonly batch: readonly NewEvent[];
  readonly expect: ExpectedVersion;
  /** The sequence number of the first call, among all calls and responses. */
  readonly calledAt: number;
  /** The sequence number of the last response, or of the end of the run if there was none. */
  answeredAt: number;
  outcome: Outcome;
}

export class History {
  readonly calls: AppendCall[] = [];
  #order = 0;

  tick(): number {
    this.#order += 1;
    return this.#order;
  }

  call(batch: readonly NewEvent[], expect: ExpectedVersion): AppendCall {
    const call: AppendCall = {
      batch,
      expect,
      calledAt: this.tick(),
      answeredAt: 0,
      outcome: { kind: 'unknown' },
    };
    this.calls.push(call);
    return call;
  }

  answer(call: AppendCall, outcome: Outcome): void {
    call.outcome = outcome;
    call.answeredAt = this.tick();
  }

  /**
   * `logs`: each gateway's log; the longest is the cluster's. `isOurs` selects the events that only these callers
   * record; for the others, only the chain is checked.
   */
  check(
    logs: readonly (readonly StoredEvent[])[],
    isOurs: (event: StoredEvent) => boolean = () => true,
  ): void {
    const longest = logs.reduce((a, b) => (b.length > a.length ? b : a));
    checkChain(longest);
    for (const log of logs) {
      for (const [i, event] of log.entries()) {
        assert.ok(Buffer.compare(event.hash, longest[i]!.hash) === 0, `logs differ at position ${i + 1}`);
      }
    }
    const positions = this.#checkOrigin(longest.filter(isOurs));
    for (const call of this.calls) checkCall(call, positions, longest);
    this.#checkOrder();
  }

  /** Every event was requested by a caller, and appears once. */
  #checkOrigin(events: readonly StoredEvent[]): Map<string, bigint> {
    const requested = new Set(this.calls.flatMap(({ batch }) => batch.map(({ id }) => id)));
    const positions = new Map<string, bigint>();
    for (const { id, position } of events) {
      assert.ok(requested.has(id), `nobody asked for event ${position}`);
      assert.ok(!positions.has(id), `event ${position} is also at position ${positions.get(id)}`);
      positions.set(id, position);
    }
    return positions;
  }

  /** ack(A) before call(B) means position(A) < position(B). */
  #checkOrder(): void {
    const recorded = this.calls.filter(({ outcome }) => outcome.kind === 'recorded');
    const steps = recorded.flatMap((call) => [
      { at: call.calledAt, call, isCall: true },
      { at: call.answeredAt, call, isCall: false },
    ]);
    let highest = 0n;
    for (const { call, isCall } of steps.sort((a, b) => a.at - b.at)) {
      const { appended } = call.outcome as Extract<Outcome, { kind: 'recorded' }>;
      if (isCall) Object.assign(call, { highestBefore: highest });
      else if (appended.last > highest) highest = appended.last;
    }
    for (const call of recorded) {
      const { appended } = call.outcome as Extract<Outcome, { kind: 'recorded' }>;
      const { highestBefore } = call as AppendCall & { highestBefore: bigint };
      assert.ok(
        appended.first > highestBefore,
        `the append at ${appended.first} began after position ${highestBefore} was acknowledged`,
      );
    }
    this.#checkRefusals();
  }

  /** A refusal that reports a lower version than expected must not come from a log that was behind. */
  #checkRefusals(): void {
    for (const { expect, outcome, calledAt } of this.calls) {
      if (outcome.kind !== 'refused' || expect === 'any' || 'head' in expect) continue;
      assert.notEqual(
        outcome.actual,
        BigInt(expect.version),
        'an append was rejected although the expected version matched',
      );
      if (outcome.actual > BigInt(expect.version)) continue;
      let known = 0;
      for (const other of this.calls) {
        if (other.outcome.kind !== 'recorded' || other.answeredAt > calledAt) continue;
        known += other.batch.filter(({ stream }) => stream === expect.stream).length;
      }
      assert.ok(
        outcome.actual >= BigInt(known),
        `rejected at version ${outcome.actual}, although ${known} was already acknowledged`,
      );
    }
  }
}

function checkChain(log: readonly StoredEvent[]): void {
  const versions = new Map<string, number>();
  let prev = NO_HASH;
  for (const [i, event] of log.entries()) {
    assert.equal(event.position, BigInt(i + 1), 'positions have no gap');
    assert.ok(Buffer.compare(event.prev, prev) === 0, `event ${event.position} follows the one before`);
    assert.equal(event.version, (versions.get(event.stream) ?? 0) + 1, `version of event ${event.position}`);
    versions.set(event.stream, event.version);
    prev = event.hash;
  }
}

function checkCall(
  call: AppendCall,
  positions: ReadonlyMap<string, bigint>,
  log: readonly StoredEvent[],
): void {
  const { batch, expect, outcome } = call;
  const found = batch.map(({ id }) => positions.get(id));
  const stored = found.filter((position) => position !== undefined);
  assert.ok(stored.length === 0 || stored.length === batch.length, 'a batch is recorded whole or not at all');
  if (outcome.kind === 'recorded') {
    const { first, last } = outcome.appended;
    assert.deepEqual(
      [found[0], found.at(-1)],
      [first, last],
      'an acknowledged event is at the position that its caller was given',
    );
  }
  if (outcome.kind === 'refused' || outcome.kind === 'failed') {
    assert.equal(stored.length, 0, `an event with outcome ${outcome.kind} is stored at ${stored[0]}`);
  }
  if (stored.length === 0 || expect === 'any') return;
  const first = found[0]!;
  if ('head' in expect) assert.equal(first, expect.head + 1n, 'the expected head was the head');
  else {
    const before = log.slice(0, Number(first) - 1).filter(({ stream }) => stream === expect.stream).length;
    assert.equal(before, expect.version, 'the expected version was the version');
  }
}
