/** A demo pair with mail flowing: carries out the user's requests, and reports what becomes of a stopped gateway's messages. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { plural } from '../core/output.ts';
import type { ControlRequest } from './control.ts';
import type { Pair } from './form-pair.ts';
import type { Gateway } from './gateway.ts';
import type { Interrupts } from './interrupts.ts';
import { KEY_HELP, readKeys } from './keyboard.ts';
import { describeRecovery, formatCounts } from './report.ts';
import type { Screen } from './screen.ts';
import { sendMessages } from './sender.ts';
import type { Tally } from './tally.ts';

const REFRESH_MS = 250;
const DRAIN_TIMEOUT_MS = 120_000; // Longer than a takeover, including its initial waiting period.

/** The undelivered messages of a gateway that went down. */
interface Outage {
  readonly gateway: string;
  readonly messageIds: readonly string[];
  readonly sinceMs: number;
}

export class Session {
  readonly #gateways: Pair['gateways'];
  readonly #tally: Tally;
  readonly #screen: Screen;
  readonly #outages = new Set<Outage>();
  #hasEnded = false;

  constructor(gateways: Pair['gateways'], tally: Tally, screen: Screen) {
    this.#gateways = gateways;
    this.#tally = tally;
    this.#screen = screen;
  }

  /** Resolves when the user has quit, and the waiting messages have arrived or are not expected any more. */
  async run(interrupts: Interrupts): Promise<void> {
    for (const gateway of this.#gateways) gateway.on('down', (cause) => this.#onDown(gateway, cause));
    const releaseKeys = readKeys({
      onToggle: (gateway) =>
        this.#performInBackground({
          action: this.#getGateway(gateway).state === 'down' ? 'start' : 'crash',
          gateway,
        }),
      onRestart: (gateway) => this.#performInBackground({ action: 'restart', gateway }),
      onQuit: () => interrupts.request(),
    });
    const refresh = setInterval(() => this.#refresh(), REFRESH_MS);
    try {
      await sendMessages(this.#gateways, this.#tally, interrupts.quit);
      await this.#drain(interrupts.force);
      this.#refresh();
    } finally {
      this.#hasEnded = true;
      clearInterval(refresh);
      releaseKeys();
      for (const gateway of this.#gateways) gateway.removeAllListeners('down');
      this.#screen.clearStatus();
    }
  }

  /** Resolves with the result once the action is complete. Rejects with `CommandFailed`. */
  async perform({ action, gateway: number }: ControlRequest): Promise<string> {
    const gateway = this.#getGateway(number);
    if (action === 'crash') await gateway.crash();
    if (action === 'stop' || action === 'restart') await gateway.stop();
    if (action === 'crash' || action === 'stop') return `${gateway.name} is down.`;

    if (gateway.state === 'down') this.#screen.event(`Starting ${gateway.name}`);
    await gateway.start();
    const result = `${gateway.name} has rejoined the cluster (process ${gateway.pid}).`;
    this.#screen.event(result);
    return result;
  }

  #performInBackground(request: ControlRequest): void {
    this.perform(request).catch((error: unknown) => {
      if (!(error instanceof CommandFailed)) throw error;
      if (!this.#hasEnded) this.#screen.event(error.message); // Quitting interrupts a start.
    });
  }

  #getGateway(number: ControlRequest['gateway']): Gateway {
    return this.#gateways[number === '1' ? 0 : 1];
  }

  #isAllDown(): boolean {
    return this.#gateways.every(({ state }) => state === 'down');
  }

  #onDown({ name }: Gateway, cause: string): void {
    const messageIds = this.#tally.waitingAt(name);
    this.#screen.event(`${name} has ${cause} with ${plural(messageIds.length, 'undelivered message')}.`);
    if (this.#isAllDown()) this.#screen.event('Both gateways are down. Mail waits until you start one.');
    if (messageIds.length > 0) this.#outages.add({ gateway: name, messageIds, sinceMs: performance.now() });
  }

  #refresh(): void {
    for (const outage of this.#outages) {
      const deliveries = this.#tally.deliveriesByGateway(outage.messageIds);
      if (deliveries === null) continue;
      this.#outages.delete(outage);
      this.#screen.event(describeRecovery(outage.gateway, deliveries, secondsSince(outage.sinceMs)));
    }
    const states = this.#gateways.map(({ name, state }) => {
      const waiting = this.#tally.waitingAt(name).length;
      return `${name}: ${state}, ${waiting} waiting`;
    });
    this.#screen.showStatus(formatCounts(this.#tally.counts()), [states.join('   '), KEY_HELP]);
  }

  async #drain(force: AbortSignal): Promise<void> {
    const deadlineMs = performance.now() + DRAIN_TIMEOUT_MS;
    const isExpectingMail = (): boolean =>
      this.#tally.counts().waiting > 0 &&
      !this.#isAllDown() &&
      !force.aborted &&
      performance.now() < deadlineMs;
    if (isExpectingMail()) this.#screen.event('Waiting for the last messages. Press Ctrl-C to quit at once.');
    while (isExpectingMail()) await sleep(REFRESH_MS);
  }
}

const secondsSince = (startMs: number): number => Math.round((performance.now() - startMs) / 1000);
