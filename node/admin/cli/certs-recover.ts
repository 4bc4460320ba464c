/** `sealgate keys recover`: the keys that read somebody's old mail, listed, and written to one file. */
import { writeFileSync } from 'node:fs';
import type { RecoverableKey } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { CommandFailed } from './admin-client.ts';
import { type Command, needed, outFile, table, timeText, UsageError } from './command.ts';

const SHORT_ID_CHARS = 24;

export const keysRecover: Command = {
  usage: 'keys recover ADDRESS [--out FILE --password-file FILE --reason TEXT] [--keys ID,ID…]',
  does: 'lists every key that opened mail of an address; with --out, writes them to one file: all but those of a whole domain, or those named',
  options: ['out', 'password-file', 'reason', 'keys'],
  async run(context) {
    const [address] = context.words;
    if (!address) throw new UsageError('an address is needed');
    const { out, keys: named } = context.options;
    const file = out === undefined ? null : outFile(context);
    const reason = file === null ? '' : needed(context, 'reason');
    const all = await context.admin.query<RecoverableKey[]>('certificates.recoverable', { address });
    if (file === null) {
      context.print(all, listOf(all));
      return true;
    }
    const chosen =
      typeof named === 'string' ? namedKeys(all, named) : all.filter(({ reach }) => reach !== 'domain');
    if (chosen.length === 0) throw new CommandFailed(`No key here has opened mail of ${address}.`);
    const passwordFile = context.options['password-file'];
    const password = typeof passwordFile === 'string' ? readPasswordFile(passwordFile) : '';
    const keyIds = chosen.map(({ keyId }) => keyId);
    const given = await context.admin.change<{ base64: string; fileName: string }>('certificates.recover', {
      address,
      keyIds,
      password,
      reason,
    });
    writeFileSync(file, Buffer.from(given.base64, 'base64'), { mode: 0o600 });
    const kind = given.fileName.slice(given.fileName.lastIndexOf('.') + 1);
    const keys = chosen.length === 1 ? '1 key' : `${chosen.length} keys`;
    context.print({ out: file, keyIds, kind }, [
      `${keys} written to ${file}`,
      ...(file.endsWith(`.${kind}`) ? [] : [`Rename it: programs open it when its name ends with .${kind}`]),
    ]);
    return true;
  },
};

function namedKeys(all: readonly RecoverableKey[], named: string): RecoverableKey[] {
  return named.split(',').map((id) => {
    const [one, another] = all.filter((key) => key.id.startsWith(id));
    if (one && !another) return one;
    throw new CommandFailed(
      `${id}: ${one ? 'more than one key begins with it' : 'no such key in the list'}.`,
    );
  });
}

function listOf(keys: readonly RecoverableKey[]): string[] {
  const cells = keys.map((key) => [
    key.id.slice(0, SHORT_ID_CHARS),
    key.state,
    timeText(key.fromMs).slice(0, 10),
    timeText(key.untilMs).slice(0, 10),
    key.reach === 'domain' ? 'everybody in the domain' : key.reach,
    key.alsoFor.join(' '),
  ]);
  return [
    ...table(['id', 'state', 'from', 'until', 'opens mail of', 'also for'], cells),
    keys.length === 1 ? '1 key' : `${keys.length} keys`,
  ];
}
