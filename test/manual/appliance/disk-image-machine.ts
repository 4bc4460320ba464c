/** A QEMU virtual machine that boots a copy of the disk image. It has no outbound access; loopback ports are forwarded into it. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, existsSync, mkdtempSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { stripVTControlCharacters } from 'node:util';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';

export const DISK_BYTES = 8 * 2 ** 30;
/** Allows for emulation on a busy machine. */
export const TIMEOUT_MS = 1_800_000;
const OVMF = '/usr/share/OVMF';

interface Hardware {
  /** UEFI has Secure Boot enabled and trusts only Microsoft's keys. */
  readonly firmware: 'bios' | 'uefi';
  /** The network card has a link, but passes no packets until `plugIn`, so DHCP gets no answer. */
  readonly isPartitioned?: boolean;
}

export interface VirtualMachine {
  /** Waits for the pattern on the serial console, after the previous match. */
  waitForScreen(pattern: RegExp): Promise<RegExpExecArray>;
  type(line: string): void;
  /** Returns a loopback port that is forwarded to this guest port. */
  forward(address: string, port: number): Promise<number>;
  plugIn(): Promise<void>;
  /** Saves a screenshot as PNG. */
  photograph(file: string): Promise<void>;
  remove(): Promise<void>;
}

/**
 * Under emulation the guest's clock counts instructions, so its timeouts are independent of the host's load. The CPU
 * model is one for which Linux needs no page table isolation, which is slow to emulate.
 */
function processor(): string[] {
  if (existsSync('/dev/kvm') && /\b(?:vmx|svm)\b/.test(readFileSync('/proc/cpuinfo', 'utf8')))
    return ['-accel', 'kvm', '-cpu', 'host', '-smp', '2'];
  return ['-accel', 'tcg', '-icount', 'shift=2', '-cpu', 'qemu64,+ssse3,+sse4.1,+sse4.2,+popcnt'];
}

function wordsFor(folder: string, { firmware, isPartitioned }: Hardware): string[] {
  const uefi = [
    '-machine',
    'q35,smm=on',
    '-global',
    'driver=cfi.pflash01,property=secure,value=on',
    '-drive',
    `if=pflash,format=raw,readonly=on,file=${OVMF}/OVMF_CODE_4M.ms.fd`,
    '-drive',
    `if=pflash,format=raw,file=${folder}/variables.fd`,
  ];
  const cut = [
    '-chardev',
    'null,id=nowhere',
    '-object',
    'filter-redirector,id=cut,netdev=net,outdev=nowhere',
  ];
  return [
    ...processor(),
    '-m',
    '3072',
    '-display',
    'none',
    '-device',
    'virtio-rng-pci',
    '-serial',
    'stdio',
    '-qmp',
    `unix:${folder}/qmp,server=on,wait=off`,
    // Also covers two kinds of disk and network card.
    '-drive',
    `format=raw,cache=unsafe,if=${firmware === 'uefi' ? 'virtio' : 'ide'},file=${folder}/disk.raw`,
    '-netdev',
    'user,id=net,restrict=on,ipv6=off',
    '-device',
    `${firmware === 'uefi' ? 'virtio-net-pci' : 'e1000'},netdev=net,romfile=`,
    ...(firmware === 'uefi' ? uefi : []),
    ...(isPartitioned ? cut : []),
  ];
}

/** Sends one QEMU Machine Protocol command. */
async function sendQmp(folder: string, execute: string, args: object): Promise<unknown> {
  const socket = connect(join(folder, 'qmp'));
  await once(socket, 'connect');
  socket.write(
    JSON.stringify({ execute: 'qmp_capabilities' }) + JSON.stringify({ execute, arguments: args, id: 1 }),
  );
  try {
    for await (const line of createInterface({ input: socket })) {
      const answer = JSON.parse(line) as { id?: number; return?: unknown; error?: { desc: string } };
      if (answer.error) throw new Error(answer.error.desc);
      if (answer.id === 1) return answer.return;
    }
    throw new Error(`no answer to ${execute}`);
  } finally {
    socket.destroy();
  }
}

export function virtualMachine(image: string, hardware: Hardware): VirtualMachine {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-disk-'));
  execFileSync('cp', ['--sparse=always', image, join(folder, 'disk.raw')]);
  truncateSync(join(folder, 'disk.raw'), DISK_BYTES);
  copyFileSync(`${OVMF}/OVMF_VARS_4M.ms.fd`, join(folder, 'variables.fd'));
  const qemu = spawn('qemu-system-x86_64', wordsFor(folder, hardware), {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const gone = once(qemu, 'exit');
  let raw = '';
  let readUpTo = 0;
  qemu.stdout.setEncoding('latin1').on('data', (text: string) => {
    raw += text;
    if (process.env.SHOW_CONSOLE) process.stderr.write(stripVTControlCharacters(text));
  });
  const unread = (): string => stripVTControlCharacters(raw).replaceAll('\r', '').slice(readUpTo);
  async function monitor(line: string): Promise<void> {
    const problem = await sendQmp(folder, 'human-monitor-command', { 'command-line': line });
    if (problem !== '') throw new Error(`${line}: ${problem}`);
  }
  return {
    async waitForScreen(pattern) {
      const failure = (): string => `${pattern} is not on the console:\n${unread().slice(-4000)}`;
      await until(() => pattern.test(unread()) || qemu.exitCode !== null, TIMEOUT_MS, failure);
      const found = pattern.exec(unread());
      if (!found) throw new Error(failure());
      readUpTo += found.index + found[0].length;
      return found;
    },
    type: (line) => void qemu.stdin.write(`${line}\r`),
    async forward(address, port) {
      const own = await freePort();
      await monitor(`hostfwd_add net tcp:127.0.0.1:${own}-${address}:${port}`);
      return own;
    },
    plugIn: () => monitor('object_del cut'),
    photograph: (file) => monitor(`screendump ${file} -f png`),
    async remove() {
      qemu.kill();
      await gone;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
