/** Alerts and warnings about the service address, from what the gateways report. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addressAlerts } from '#node/admin/features/system/service-address/address-alerts.ts';
import type { AddressReport, ReportRow } from '#node/admin/features/system/service-address/address-report.ts';
import { gatewayWarnings } from '#node/admin/features/system/service-address/address-warnings.ts';

const ADDRESS = '192.0.2.10/24';
const smtp = (address: string, name = 'outside') => ({
  setting: `receive.listeners (${name})`,
  address,
  port: 25,
});

function row(number: number, isHolder: boolean, overrides: Partial<AddressReport> = {}): ReportRow {
  const local = [`192.0.2.${number}/24`, ...(isHolder ? [ADDRESS] : [])].map((cidr) => ({
    device: 'eth0',
    cidr,
  }));
  const report: AddressReport = {
    service: { addresses: [ADDRESS], priority: 100 },
    local,
    listeners: [smtp('0.0.0.0')],
    isManaged: true,
    hasKeepalived: true,
    standing: 'ready',
    problem: null,
    ...overrides,
  };
  return { name: `gw-${number}`, isThis: number === 1, report };
}
const SILENT: ReportRow = { name: 'gw-2', isThis: false, report: null };

async function listAlertCodes(now: ReportRow[], before = now): Promise<string[]> {
  return (await addressAlerts({ recentPolls: () => [now, before] })(0)).map(({ code }) => code);
}

test('an alert is raised if no gateway or two gateways hold the address in two consecutive polls', async () => {
  const healthy = [row(1, false), row(2, true)];
  assert.deepEqual(await listAlertCodes(healthy), []);
  for (const [isHolder, code] of [
    [false, 'address-unheld'],
    [true, 'address-twice'],
  ] as const) {
    const rows = [row(1, isHolder), row(2, isHolder)];
    assert.deepEqual(await listAlertCodes(rows), [code]);
    assert.deepEqual(await listAlertCodes(rows, healthy), []);
  }
});

test('an unresponsive gateway is assumed to hold the address only if keepalived works on this one', async () => {
  assert.deepEqual(await listAlertCodes([row(1, false), SILENT]), []);
  const problem = { code: 'keepalived-missing', detail: '' } as const;
  assert.deepEqual(await listAlertCodes([row(1, false, { problem }), SILENT]), [
    'address-unheld',
    'keepalived-missing',
  ]);
  assert.deepEqual(await listAlertCodes([row(1, false, { isManaged: false, standing: null }), SILENT]), [
    'address-unheld',
  ]);
});

test('a missing interface is reported even if Sealgate does not run keepalived', async () => {
  const local = [{ device: 'eth0', cidr: '198.51.100.1/24' }];
  const rows = [row(1, false, { local, isManaged: false, standing: null }), row(2, true)];
  assert.deepEqual(await listAlertCodes(rows), ['address-no-interface']);
});

test('listeners that do not answer on the address are reported, except a loopback listener while another one answers on it', async () => {
  const web = (address: string) => ({ setting: 'web', address, port: 8080 });
  const alertsFor = (...listeners: AddressReport['listeners']) =>
    listAlertCodes([row(1, true, { listeners })]);
  assert.deepEqual(await alertsFor(smtp('192.0.2.1'), web('127.0.0.1')), []);
  assert.deepEqual(await alertsFor(smtp('::'), web('198.51.100.1')), ['address-not-served']);
  assert.deepEqual(await alertsFor(smtp('127.0.0.1')), ['address-no-smtp']);
});

test('neither of two listeners with the same port and subnet takes the address', async () => {
  const local = ['192.0.2.1/24', '192.0.2.3/24', ADDRESS].map((cidr) => ({ device: 'eth0', cidr }));
  const listeners = [smtp('192.0.2.1'), smtp('192.0.2.3', 'inside')];
  assert.deepEqual(await listAlertCodes([row(1, true, { local, listeners })]), [
    'address-no-smtp',
    'address-not-served',
  ]);
});

test("a proposed address is refused if it is a gateway's own, and gets a warning if a gateway cannot serve it", () => {
  const listWarningCodes = (report: ReportRow, ...addresses: string[]) =>
    gatewayWarnings(report, { addresses }).map(({ code }) => code);
  assert.deepEqual(listWarningCodes(row(1, true), ADDRESS), []);
  assert.throws(
    () => listWarningCodes(row(1, true), '192.0.2.1/24'),
    /192\.0\.2\.1\/24 is already assigned to gw-1/,
  );
  assert.deepEqual(listWarningCodes(row(1, true), '198.51.100.10/24'), ['no-interface']);
  assert.deepEqual(listWarningCodes(row(1, true, { hasKeepalived: false }), ADDRESS), ['keepalived-missing']);
  assert.deepEqual(listWarningCodes(SILENT, ADDRESS), ['silent']);
});
