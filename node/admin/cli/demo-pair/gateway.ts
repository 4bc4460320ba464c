/** One gateway of the demo pair: starts, stops and crashes it, and notices if somebody else ends its process. */
import type { ChildProcess } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandFailed, createAdminClient, nullIfFailed } from '#node/admin/client/admin-client.ts';
import { type Api, createApi, type Output } from '#node/admin/client/api.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import type { Machine } from './machine.ts';
import { LOOPBACK } from './ports.ts';

const WAIT_TIMEOUT_MS = 300_000; // Allows for a small and busy machine.
const POLL_MS = 500;

export type GatewayState = 'starting' | 'running' | 'stopping' | 'down';
type ClusterStatus = Output<'cluster.status'>;

/** Emits `down` once all its processes have gone. */
export class Gateway extends EventEmitter<{ down: [cause: 'crashed' | 'stopped'] }> {
  readonly name: string;
  readonly machine: Machine;
  readonly smtpPort: number;
  readonly adminUrl: string;
  readonly api: Api;
  #state: GatewayState = 'down';
  #supervisor: ChildProcess | null = null;

  constructor(machine: Machine, ports: { readonly smtp: number; readonly admin: number }) {
    super();
    this.name = machine.name;
    this.machine = machine;
    this.smtpPort = ports.smtp;
    // Browsers share cookies between the ports of a host, so each gateway needs its own name to keep its session.
    this.adminUrl = `http://${machine.name}.localhost:${ports.admin}/`;
    this.api = createApi(createAdminClient(machine.layout));
  }

  get state(): GatewayState {
    return this.#state;
  }

  get pid(): number | undefined {
    return this.#supervisor?.pid;
  }

  /** Resolves when it accepts mail and changes, and its cluster, if any, counts it as alive. */
  async start(): Promise<void> {
    this.#assertState('start', ['down']);
    const supervisor = this.machine.spawn(['start']);
    this.#supervisor = supervisor;
    this.#state = 'starting';
    supervisor.once('close', (code) => void this.#afterExit(code === 0));
    await this.waitFor('start', async ({ mode, writable, members }) => {
      const isAlive = mode === 'single' || members.some(({ isSelf, alive }) => isSelf && alive);
      return writable && isAlive && (await isListening({ host: LOOPBACK, port: this.smtpPort }));
    });
    if (this.state === 'starting') this.#state = 'running';
  }

  /** Shuts down cleanly, as before a reboot. */
  async stop(): Promise<void> {
    this.#assertState('stop', ['running']);
    this.#state = 'stopping';
    this.#supervisor?.kill('SIGTERM');
    await once(this, 'down');
  }

  async crash(): Promise<void> {
    this.#assertState('crash', ['starting', 'running']);
    this.#state = 'stopping';
    await Promise.all([once(this, 'down'), this.machine.powerOff()]);
  }

  /** Polls the cluster status. `goal` completes the error message "NAME did not …". */
  async waitFor(
    goal: string,
    isReached: (status: ClusterStatus) => boolean | Promise<boolean>,
  ): Promise<void> {
    const supervisor = this.#supervisor;
    const deadlineMs = performance.now() + WAIT_TIMEOUT_MS;
    while (supervisor !== null && this.#supervisor === supervisor && performance.now() < deadlineMs) {
      const status = await this.api.cluster.status.query().catch(nullIfFailed);
      if (status !== null && (await isReached(status))) return;
      await sleep(POLL_MS);
    }
    throw new CommandFailed(`${this.name} did not ${goal}. See ${this.machine.logFile}`);
  }

  /** etcd outlives its gateway by design, but here the whole machine goes down. */
  async #afterExit(isClean: boolean): Promise<void> {
    this.#supervisor = null;
    this.#state = 'stopping';
    await (isClean ? this.machine.stopEtcd() : this.machine.powerOff());
    this.#state = 'down';
    this.emit('down', isClean ? 'stopped' : 'crashed');
  }

  #assertState(action: string, states: readonly GatewayState[]): void {
    if (!states.includes(this.#state))
      throw new CommandFailed(`Cannot ${action} ${this.name}: it is ${this.#state}.`);
  }
}
