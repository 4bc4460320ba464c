/**
 * Scans with one scanner, and tracks whether it responds and what it misses.
 *
 * After a failure, a scanner gets no mail until it has passed a check with a harmless message. Waiting messages therefore cost no
 * timeouts, and the alert clears without traffic.
 */
import type { Socket } from 'node:net';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { type Scanner, scannerName } from '#node/platform/config/scan-settings.ts';
import { fetchClamdSignatureTime, scanWithClamd } from './clamd.ts';
import { connectToScanner, type TlsConnector } from './connection.ts';
import { toPrintable } from './findings.ts';
import { scanWithIcap } from './icap.ts';
import type { ScannerStatus, ScannerTest, ScannerWeakness, ScanRequest, ScanResponse } from './port.ts';
import { scanWithRspamd } from './rspamd.ts';
import {
  deeplyNestedMessage,
  eicarMessage,
  encryptedMessage,
  encryptedOfficeMessage,
  harmlessMessage,
} from './test-messages.ts';

const PROTOCOLS = { clamd: scanWithClamd, icap: scanWithIcap, rspamd: scanWithRspamd } as const;
const CHECK_INTERVAL_MS = 60_000;
/** Ends a scan whose scanner keeps sending without ever finishing. */
const TIMEOUTS_PER_SCAN = 10;
/** ClamAV publishes signatures daily. */
const SIGNATURE_AGE_MS_MAX = 3 * DAY_MS;
/** A scanner's configuration can change without an outage. */
const PROBE_INTERVAL_MS = 6 * HOUR_MS;
/** Messages that a scanner must not report as clean. */
const PROBES = [
  ['eicar', eicarMessage],
  ['encrypted', encryptedMessage],
  ['limits', deeplyNestedMessage],
] as const;
const HARMLESS_MESSAGE_BLOCKED = 'it does not pass a harmless message';

export class MonitoredScanner {
  readonly name: string;
  readonly #settings: Scanner;
  readonly #connectTls: TlsConnector;
  readonly #counts = { clean: 0, infected: 0, unscannable: 0, failed: 0 };
  readonly #weaknesses = new Set<ScannerWeakness>();
  /** When each probe last passed. Scanners log probes as findings, so they are repeated rarely. */
  readonly #passedAtMs = new Map<ScannerWeakness, number>();
  #state: ScannerStatus['state'] = 'unknown';
  /** False for rspamd until its settings or a response show that it has a virus scanner. */
  #isVirusScanner: boolean;
  #problem = '';
  #checkedAtMs = -Infinity;
  #checking: Promise<void> | null = null;

  constructor(settings: Scanner, connectTls: TlsConnector) {
    this.name = scannerName(settings);
    this.#settings = settings;
    this.#connectTls = connectTls;
    this.#isVirusScanner = settings.type !== 'rspamd' || settings.virusSymbols !== undefined;
  }

  get #isSpamFilter(): boolean {
    return !this.#isVirusScanner && this.#weaknesses.has('eicar');
  }

  get status(): ScannerStatus {
    const { type } = this.#settings;
    const weaknesses = [...this.#weaknesses].sort();
    return {
      name: this.name,
      type,
      state: this.#state,
      problem: this.#problem,
      weaknesses,
      ...(this.#isSpamFilter && { isSpamFilter: true }),
      counts: this.#counts,
    };
  }

  async scan(request: ScanRequest): Promise<ScanResponse> {
    if (this.#state === 'down') return { kind: 'failed', detail: this.#problem };
    const response = await this.#confirmFinding(await this.#exchange(request));
    this.#counts[response.kind] += 1;
    if (response.kind === 'failed') {
      this.#setProblem(response.detail);
      void this.#check(); // The message itself may be the cause.
    }
    if (response.kind !== 'clean') return response;
    if (!this.#passedAtMs.has('eicar') && !this.#weaknesses.has('eicar')) await this.#checking;
    const isUnsure = PROBES.some(([weakness]) => this.#weaknesses.has(weakness));
    // clamd always scans, if only with the operator's own signatures. The others also run without a virus scanner.
    const isUnchecked = this.#weaknesses.has('eicar') && this.#settings.type !== 'clamd';
    return {
      ...response,
      ...(isUnsure && { isUnsure }),
      ...(isUnchecked && { isUnchecked }),
      ...(this.#isSpamFilter && { isSpamFilter: true }),
    };
  }

  /** Under another symbol, a failure of rspamd's scanner looks like a finding, for which a rule may delete the message. */
  async #confirmFinding(response: ScanResponse): Promise<ScanResponse> {
    if (response.kind !== 'infected' || this.#settings.type !== 'rspamd') return response;
    const { kind } = await this.#exchange(harmlessMessage());
    return kind === 'clean' ? response : { kind: 'failed', detail: HARMLESS_MESSAGE_BLOCKED };
  }

  checkIfDue(): void {
    if (this.#state !== 'up' || performance.now() - this.#checkedAtMs >= CHECK_INTERVAL_MS)
      void this.#check();
  }

  async test(): Promise<ScannerTest> {
    await this.#checking;
    this.#passedAtMs.clear();
    await this.#check();
    const { name, state, problem } = this.status;
    const weaknesses = this.status.weaknesses.filter((weakness) => weakness !== 'eicar'); // Reported as `misses`.
    if (state === 'down') return { name, result: 'failed', detail: problem, weaknesses: [] };
    const response = await this.#exchange(eicarMessage());
    if (response.kind === 'failed') return { name, result: 'failed', detail: response.detail, weaknesses };
    if (response.kind !== 'infected') return { name, result: 'misses', detail: '', weaknesses };
    const office = await this.#exchange(encryptedOfficeMessage());
    if (office.kind === 'failed') return { name, result: 'failed', detail: office.detail, weaknesses };
    return {
      name,
      result: 'detects',
      detail: response.virus,
      weaknesses,
      ...(office.kind === 'clean' && { passesEncryptedOffice: true }),
    };
  }

  #check(): Promise<void> {
    this.#checking ??= this.#exchange(harmlessMessage()).then(async (response) => {
      if (response.kind === 'failed') this.#setProblem(response.detail);
      else if ('isUnchecked' in response && !this.#isSpamFilter) this.#setProblem('its checks time out');
      else this.#setProblem(response.kind === 'clean' ? '' : HARMLESS_MESSAGE_BLOCKED);
      if (this.#state === 'up') await this.#findWeaknesses();
      else this.#passedAtMs.clear();
      this.#checking = null;
      this.#checkedAtMs = performance.now();
    });
    return this.#checking;
  }

  async #findWeaknesses(): Promise<void> {
    const setWeakness = (weakness: ScannerWeakness, isPresent: boolean): void => {
      if (isPresent) this.#weaknesses.add(weakness);
      else this.#weaknesses.delete(weakness);
    };
    for (const [weakness, buildProbeMessage] of PROBES) {
      if (performance.now() - (this.#passedAtMs.get(weakness) ?? -Infinity) < PROBE_INTERVAL_MS) continue;
      const response = await this.#exchange(buildProbeMessage());
      const { kind } = response;
      if (kind === 'failed' || 'isUnchecked' in response) continue;
      if (kind === 'infected' || 'namesTestFile' in response) this.#isVirusScanner = true;
      setWeakness(weakness, kind === 'clean');
      if (kind !== 'clean') this.#passedAtMs.set(weakness, performance.now());
    }
    if (this.#settings.type !== 'clamd') return;
    const publishedMs = await this.#withConnection(fetchClamdSignatureTime).catch(() => Number.NaN);
    setWeakness('outdated', Date.now() - publishedMs > SIGNATURE_AGE_MS_MAX);
  }

  #setProblem(problem: string): void {
    this.#state = problem === '' ? 'up' : 'down';
    this.#problem = problem;
  }

  async #exchange(request: ScanRequest): Promise<ScanResponse> {
    try {
      return await this.#withConnection((socket) =>
        PROTOCOLS[this.#settings.type](socket, request, this.#settings),
      );
    } catch (error) {
      const { message, code } = error as NodeJS.ErrnoException;
      return { kind: 'failed', detail: toPrintable(message) || (code ?? 'no result') };
    }
  }

  async #withConnection<T>(use: (socket: Socket) => Promise<T>): Promise<T> {
    const socket = connectToScanner(this.#settings, this.#connectTls);
    const abort = (): unknown => socket.destroy(new Error('the scan did not finish'));
    const timer = setTimeout(abort, this.#settings.timeoutMs * TIMEOUTS_PER_SCAN);
    try {
      return await use(socket);
    } finally {
      clearTimeout(timer);
      socket.destroy();
    }
  }
}
