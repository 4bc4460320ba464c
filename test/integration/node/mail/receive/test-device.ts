/** A device as `receive` is told of it. */
import type { DevicesFile } from '#node/mail/receive/devices/device-registry.ts';

export type TestDevice = DevicesFile['devices'][number];

/** It writes as `<name>@ours.example`, and nothing proves it yet. */
export const testDevice = (name: string, change: Partial<TestDevice> = {}): TestDevice => ({
  name,
  senders: [`${name}@ours.example`],
  peers: [],
  byAddress: false,
  mailsPerHour: null,
  endsAtMs: null,
  passwords: [],
  certificates: [],
  ...change,
});
