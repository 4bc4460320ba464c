/** One gateway of the demo pair: starts, stops and crashes it, and notices if somebody else ends its process. */
import type { ChildProcess } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { CommandFailed, createAdminClient } from '#node/admin/client/admin-client.ts';
import { type Api, createApi, type Output } from '#node/admin/client/api.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { describeHang, readActivity } from '#node/platform/runtime/progress.ts';
import { retryWhileWorking } from '#node/platform/runtime/retry-while-working.ts';
import type { Machine } from './machine.ts';
import { LOOPBACK } from './ports.ts';

const POLL_MS = 500;

export type GatewayState = 'starting' | 'running' | 'stopping' | 'down';
type ClusterStatus = Output<'cluster.status'>;

/** Ends a wait, unlike the failure of a single query. */
class GoalMissed extends CommandFailed {}

const describeStatus = ({ condition, reason, progress }: ClusterStatus): string =>
  [`Its cluster status is "${condition}"`, reason, ...progress].filter(Boolean).join('; ');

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
    const hasExited = (): boolean => supervisor === null || this.#supervisor !== supervisor;
    const requireGoal = async (): Promise<void> => {
      if (hasExited()) throw this.#failure(goal, 'It has exited.');
      const status = await this.api.cluster.status.query();
      if (!(await isReached(status))) throw new CommandFailed(describeStatus(status));
    };
    await retryWhileWorking(requireGoal, {
      getActivity: () => readActivity(supervisor?.pid),
      isTransient: (error) => error instanceof CommandFailed && !(error instanceof GoalMissed),
      retryMs: POLL_MS,
      toHangError: (hang, last) => this.#failure(goal, `It ${describeHang(hang)}. ${last?.message ?? ''}`),
    });
  }

  #failure(goal: string, cause: string): GoalMissed {
    const { logFile } = this.machine;
    return new GoalMissed(
      `${this.name} did not ${goal}. ${cause}\n${logFile} ends with:\n${this.machine.readLogTail()}`,
    );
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
