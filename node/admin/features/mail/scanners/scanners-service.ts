/** The state of this gateway's virus scanners, as its `fetch` process knows it. */

import { usesScan } from '#domain/policy/rules/scan-coverage.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { createScanClient, type ScanClient } from '#node/platform/fetch/scanners/client.ts';
import type { ScannerStatus, ScannerTest } from '#node/platform/fetch/scanners/port.ts';

type Deps = Pick<ServiceDeps, 'settings' | 'layout' | 'models'>;

export interface ScannersState {
  /** In the order of the setting `scan.scanners`. */
  readonly scanners: readonly ScannerStatus[];
  /** Whether a published rule has the `scan` action. */
  readonly isUsed: boolean;
}

export type ScannersService = ReturnType<typeof createScannersService>;

export function createScannersService({ settings, layout, models }: Deps) {
  async function call<Row>(request: (client: ScanClient) => Promise<Row[]>): Promise<Row[]> {
    if (settings.scan.scanners.length === 0) return [];
    const client = createScanClient(layout);
    try {
      return await request(client);
    } catch {
      throw new AdminRefusal('unavailable', 'scanners.notResponding');
    } finally {
      client.close();
    }
  }
  return {
    state: async (): Promise<ScannersState> => ({
      scanners: await call((client) => client.status()),
      isUsed: [...models.policy.allPublished()].some(({ book }) => usesScan(book.rules)),
    }),
    /** Sends each scanner a harmless message, three files that it cannot read, and the EICAR test file. */
    test: (): Promise<readonly ScannerTest[]> => call((client) => client.test()),
  };
}

export const scannerAlerts =
  (service: Pick<ScannersService, 'state'>): AlertSource =>
  async () => {
    const state = await service.state().catch(() => null); // A process that is down has its own alert.
    if (!state) return [];
    const { scanners, isUsed } = state;
    if (isUsed && scanners.length === 0) return [createAlert('red', 'scanner-missing')];
    return scanners.flatMap((scanner) => {
      if (scanner.state === 'down') return [downAlert(scanner, state)];
      return isUsed ? weaknessAlerts(scanner, scanners) : [];
    });
  };

function downAlert({ name, type, problem }: ScannerStatus, { scanners, isUsed }: ScannersState) {
  const stopsMail = isUsed && scanners.every((other) => other.type !== type || other.state === 'down');
  const facts = { name, why: problem, ...(stopsMail && { context: 'waiting' }) };
  return createAlert(stopsMail ? 'red' : 'amber', 'scanner-down', facts);
}

function weaknessAlerts(
  { name, type, weaknesses, isSpamFilter }: ScannerStatus,
  scanners: readonly ScannerStatus[],
) {
  // Every message also goes to a scanner of each other type, which may report what this one cannot read.
  const otherTypes = scanners.filter((other) => other.type !== type);
  const isCovered = otherTypes.some((other) => other.state === 'up' && other.weaknesses.length === 0);
  const isBesideVirusScanner = isSpamFilter && otherTypes.length > 0;
  const missesVirus = weaknesses.includes('eicar') && !isBesideVirusScanner;
  const passesUnscannable = !isCovered && (weaknesses.includes('encrypted') || weaknesses.includes('limits'));
  return [
    ...(missesVirus
      ? [createAlert(isSpamFilter ? 'amber' : 'red', 'scanner-misses-test-file', { name })]
      : []),
    ...(passesUnscannable ? [createAlert('amber', 'scanner-passes-unread', { name })] : []),
    ...(weaknesses.includes('outdated') ? [createAlert('amber', 'scanner-outdated', { name })] : []),
  ];
}
