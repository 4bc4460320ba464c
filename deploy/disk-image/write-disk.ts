/**
 * Turns a folder into a disk image that boots with BIOS and UEFI. Nothing is mounted, because the kernel would leave
 * traces.
 *
 *   GPT │ GRUB for BIOS │ EFI system partition: shim and GRUB, signed by Debian │ root, ext4
 */
import { execFileSync } from 'node:child_process';
import { closeSync, openSync, readFileSync, truncateSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import type { Identifiers } from './identifiers.ts';

const SECTOR_BYTES = 512;
const MIB = 2 ** 20;
const DISK_MIB = 3072; // Twice the content. The image is meant to be copied to a larger disk.
const BIOS = { startMib: 1, sizeMib: 1 };
const EFI = { startMib: 2, sizeMib: 126 };
const ROOT = { startMib: 128, sizeMib: DISK_MIB - 128 - 1 }; // The backup GPT follows it.

/** From GRUB's include/grub/i386/pc/boot.h and the block list at the end of diskboot.S. */
const GRUB = { codeBytes: 440, coreSectorOffset: 0x5c, driveCheckOffset: 0x66, blockListOffset: 0x1f4 };
const NOP_OPCODE = 0x90;

interface Disk {
  readonly file: string;
  readonly tree: string;
  /** A folder for intermediate files. */
  readonly scratch: string;
  readonly identifiers: Identifiers;
  readonly epochSeconds: number;
}

const toSectors = (mib: number): number => (mib * MIB) / SECTOR_BYTES;

function run({ tree, epochSeconds }: Disk, program: string, args: readonly string[], input = ''): void {
  const times = { SOURCE_DATE_EPOCH: String(epochSeconds), TZ: 'UTC', LC_ALL: 'C' };
  const env = { PATH: process.env.PATH, MKE2FS_CONFIG: join(tree, 'etc/mke2fs.conf'), ...times };
  execFileSync(program, args, { env, input, stdio: ['pipe', 'ignore', 'inherit'] });
}

/** Runs the image's own version of a tool. GRUB must match its modules, and mke2fs honours SOURCE_DATE_EPOCH only since 1.47.1. */
function runImageTool(disk: Disk, program: string, args: readonly string[]): void {
  const libraries = join(disk.tree, 'usr/lib/x86_64-linux-gnu');
  const loader = join(libraries, 'ld-linux-x86-64.so.2');
  run(disk, loader, ['--library-path', libraries, join(disk.tree, program), ...args]);
}

function writeAt({ file }: Disk, position: number, bytes: Uint8Array): void {
  const descriptor = openSync(file, 'r+');
  try {
    if (writeSync(descriptor, bytes, 0, bytes.length, position) < bytes.length)
      throw new Error(`${file}: the disk is full`);
  } finally {
    closeSync(descriptor);
  }
}

function partition(disk: Disk): void {
  const { bios, efi, rootPartition } = disk.identifiers;
  const line = ({ startMib, sizeMib }: typeof BIOS, type: string, uuid: string, name: string): string =>
    `start=${toSectors(startMib)}, size=${toSectors(sizeMib)}, type=${type}, uuid=${uuid}, name=${name}`;
  const table = [
    'label: gpt',
    `label-id: ${disk.identifiers.disk}`,
    line(BIOS, '21686148-6449-6E6F-744E-656564454649', bios, 'bios'),
    line(EFI, 'C12A7328-F81F-11D2-BA4B-00A0C93EC93B', efi, 'efi'),
    line(ROOT, '4F68BCE3-E8CD-4DB1-96E7-FBCAF984B709', rootPartition, 'root'),
  ];
  run(disk, 'sfdisk', ['--quiet', '--no-reread', '--no-tell-kernel', disk.file], `${table.join('\n')}\n`);
}

/** Does the work of grub-bios-setup, which requires a mounted disk: patches the sector of the next stage into each stage. */
function writeBiosLoader(disk: Disk): void {
  const modules = join(disk.tree, 'usr/lib/grub/i386-pc');
  const coreImage = join(disk.scratch, 'core.img');
  const args = [
    '--format=i386-pc',
    `--directory=${modules}`,
    '--prefix=(,gpt3)/boot/grub',
    `--output=${coreImage}`,
  ];
  runImageTool(disk, 'usr/bin/grub-mkimage', [...args, 'biosdisk', 'part_gpt', 'ext2']);
  const boot = readFileSync(join(modules, 'boot.img'));
  const core = readFileSync(coreImage);
  boot.writeBigUInt64LE(BigInt(toSectors(BIOS.startMib)), GRUB.coreSectorOffset);
  boot.fill(NOP_OPCODE, GRUB.driveCheckOffset, GRUB.driveCheckOffset + 2);
  core.writeBigUInt64LE(BigInt(toSectors(BIOS.startMib) + 1), GRUB.blockListOffset);
  writeAt(disk, 0, boot.subarray(0, GRUB.codeBytes));
  writeAt(disk, BIOS.startMib * MIB, core);
}

/** Installs the loader at the fallback path, which firmware tries on an unknown disk. */
function writeEfiLoader(disk: Disk): void {
  const { tree, scratch, identifiers } = disk;
  const file = join(scratch, 'efi.img');
  const formatOptions = ['--invariant', '-i', identifiers.efi.slice(0, 8), '-F', '32', '-s', '1'];
  const geometry = ['-h', String(toSectors(EFI.startMib)), '-C', file, String(EFI.sizeMib * 1024)];
  runImageTool(disk, 'usr/sbin/mkfs.fat', [...formatOptions, ...geometry]);
  const settings = join(scratch, 'grub.cfg');
  writeFileSync(
    settings,
    `search.fs_uuid ${identifiers.root} root\nset prefix=($root)/boot/grub\nconfigfile $prefix/grub.cfg\n`,
  );
  run(disk, 'mmd', ['-i', file, '::EFI', '::EFI/BOOT', '::EFI/debian']);
  for (const [from, to] of [
    [join(tree, 'usr/lib/shim/shimx64.efi.signed'), 'BOOT/BOOTX64.EFI'],
    [join(tree, 'usr/lib/shim/mmx64.efi.signed'), 'BOOT/mmx64.efi'],
    [join(tree, 'usr/lib/grub/x86_64-efi-signed/grubx64.efi.signed'), 'BOOT/grubx64.efi'],
    [settings, 'debian/grub.cfg'],
  ])
    run(disk, 'mcopy', ['-i', file, from!, `::EFI/${to}`]);
  writeAt(disk, EFI.startMib * MIB, readFileSync(file));
}

function writeRootFileSystem(disk: Disk): void {
  const { root, hashSeed } = disk.identifiers;
  const extended = `offset=${ROOT.startMib * MIB},hash_seed=${hashSeed},nodiscard,assume_storage_prezeroed=1`;
  const args = ['-q', '-F', '-t', 'ext4', '-L', 'sealgate', '-U', root, '-J', 'size=128', '-E', extended];
  runImageTool(disk, 'usr/sbin/mke2fs', [...args, '-d', disk.tree, disk.file, `${ROOT.sizeMib}M`]);
}

export function writeDisk(disk: Disk): void {
  writeFileSync(disk.file, '');
  truncateSync(disk.file, DISK_MIB * MIB);
  partition(disk);
  writeEfiLoader(disk);
  writeRootFileSystem(disk);
  writeBiosLoader(disk);
}
