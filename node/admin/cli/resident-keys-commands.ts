/** `sealgate hsm keys`, `hsm find-keys` and `hsm new-keys`: private keys that live in the hardware security module. */
import type { FoundHandles, ResidentKeys } from '#node/admin/features/pki/hsm-keys/hsm-keys-types.ts';
import { type Command, counted, needed, printable, table, UsageError } from './command.ts';

const KINDS = ['authorities', 'signing', 'decryption', 'dkim'] as const;
const NONE = 'none';

const choiceLine = (choice: Readonly<Partial<Record<(typeof KINDS)[number], boolean>>>): string =>
  `new keys made in the HSM: ${KINDS.filter((kind) => choice[kind]).join(', ') || NONE}`;

export const hsmKeys: Command = {
  usage: 'hsm keys',
  does: 'private keys that live in HSMs, the gateways that reach them, and which new ones are made there',
  async run({ admin, print }) {
    const found = await admin.query<ResidentKeys>('residentKeys.read');
    const { residence, keys, use } = found;
    const cells = keys.map(({ keyId, owner, usage, status, gateways }) => {
      return [keyId, printable(owner), usage, status, gateways.join(', ') || '! none'];
    });
    const asked = (use?.asked ?? []).map(
      ({ gateway, operations, failed }) =>
        `${gateway} has asked this gateway for ${operations} operations, ${failed} failed`,
    );
    print(found, [
      choiceLine(residence),
      ...(cells.length > 0 ? table(['key', 'owner', 'for', 'state', 'gateways'], cells) : []),
      ...asked,
    ]);
    return true;
  },
};

export const hsmFindKeys: Command = {
  usage: 'hsm find-keys',
  does: 'looks now for keys of other gateways in the token of this one, and records those that it has',
  async run({ admin, print }) {
    const found = await admin.change<FoundHandles>('residentKeys.find', {});
    print(found, [
      `this gateway reaches ${counted(found.added, 'more key', 'more keys')}`,
      ...(found.lacking > 0
        ? [`its token lacks ${counted(found.lacking, 'key', 'keys')} of other gateways`]
        : []),
      ...(found.withdrawn > 0
        ? [
            `!  its token no longer has ${counted(found.withdrawn, 'key', 'keys')} that it had: sealgate hsm keys`,
          ]
        : []),
    ]);
    return true;
  },
};

export const hsmNewKeys: Command = {
  usage: 'hsm new-keys authorities,signing,decryption,dkim|none --reason TEXT',
  does: 'which private keys are made in the HSM from now on; the others are sealed in the log',
  options: ['reason'],
  async run(context) {
    const named = context.words.flatMap((word) => word.split(/[\s,]+/)).filter((word) => word !== '');
    const unknown = named.filter((word) => word !== NONE && !KINDS.some((kind) => kind === word));
    if (named.length === 0 || unknown.length > 0 || (named.length > 1 && named.includes(NONE)))
      throw new UsageError(
        `${unknown[0] ? `${unknown[0]}: ` : ''}name one or more of ${KINDS.join(', ')}, or ${NONE} alone`,
      );
    const choice = Object.fromEntries(KINDS.map((kind) => [kind, named.includes(kind)]));
    await context.admin.change('residentKeys.choose', { ...choice, reason: needed(context, 'reason') });
    context.print(choice, [
      choiceLine(choice),
      'Keys that are there already stay where they are.',
      ...(choice.decryption
        ? [
            'If the token is lost, nobody can read the mail to its decryption keys any more: use a second token.',
          ]
        : []),
    ]);
    return true;
  },
};
