/** Reads the full name and the state of the account that a row describes. Pure. */
import { toSingleLine } from '#domain/users/cell-values.ts';
import type { Warn } from './import-warnings.ts';
import type { Cell, Row } from './table-layout.ts';

const firstLine = (cell: Cell | undefined): string => toSingleLine(cell?.text.split('\n')[0] ?? '');

/** In a staff list with a column for the first name, these hold the last name. */
const PLAIN_NAME_HEADERS = ['name', 'naam', 'nom'];

/** The name joined from its parts. Empty if the row has none, or has the full name instead of the last name. */
export function joinedName(row: Row): string {
  // A Dutch surname prefix (tussenvoegsel, such as "van") follows the first name.
  const prefixRank = ({ key }: Cell): number => Number(key.startsWith('tussenvoegsel'));
  const first = row.cells('first-name').toSorted((a, b) => prefixRank(a) - prefixRank(b));
  const last = row.cells('last-name');
  const [name, secondName] = row.cells('name');
  if (last.length > 0 || !name) return [...first, ...last].map(firstLine).join(' ').trim();
  if (!first[0] || secondName || !PLAIN_NAME_HEADERS.includes(name.key)) return '';
  const firstName = firstLine(first[0]).toLowerCase().split(' ')[0]!;
  const nameWords = name.text.toLowerCase().split(/[\s,.]+/);
  const isLastName = !nameWords.includes(firstName);
  return isLastName ? [...first, name].map(firstLine).join(' ') : '';
}

/** The name for certificates. A display name is preferred; `Name` and `cn` may hold an account name or a last name. */
export function fullName(row: Row): string {
  const names = row.cells('name');
  const displayName = names.find(({ key }) => ![...PLAIN_NAME_HEADERS, 'cn'].includes(key));
  return firstLine(displayName) || joinedName(row) || firstLine(names[0]);
}

const YES = /^(?:true|yes|y|x|1|ja|j|wahr|waar|oui|vrai)$/i;
const NO = /^(?:false|no|n|0|nein|nee|falsch|onwaar|non|faux)$/i;
const ACTIVE = /^(?:active|enabled|allowed|aktiv|aktiviert|actief|ingeschakeld|actif|activé)$/i;
const INACTIVE =
  /^(?:suspended|archived|disabled|inactive|blocked|deleted|gesperrt|deaktiviert|inaktiv|archiviert|ausgetreten|inactief|opgeschort|geblokkeerd|uitgeschakeld|suspendu|inactif|désactivé)$/i;
const ACCOUNT_DISABLED = 0x2; // ADS_UF_ACCOUNTDISABLE of userAccountControl, in [MS-ADTS].
/** Shared and linked mailboxes send mail, although their accounts are always disabled. */
const SHARED_MAILBOX_TYPE = /^(?:(?:Remote)?SharedMailbox|LinkedMailbox|2|4|34359738368)$/i;

export function isDisabled(row: Row, warn: Warn): boolean {
  const indicatesDisabled = ({ key, title, text, role, defaultRole }: Cell): boolean => {
    // A state column may also be imported for rules.
    const meaning = role === 'attribute' ? defaultRole : role;
    if (meaning !== 'enabled' && meaning !== 'disabled') return false;
    if (key === 'useraccountcontrol' && /^\d+$/.test(text)) return (Number(text) & ACCOUNT_DISABLED) !== 0;
    if (YES.test(text) || NO.test(text)) return YES.test(text) === (meaning === 'disabled');
    if (INACTIVE.test(text)) return true;
    if (!ACTIVE.test(text)) warn('unknownState', { line: row.line, column: title, value: text.slice(0, 60) });
    return false;
  };
  return row.cells('enabled', 'disabled', 'attribute').some(indicatesDisabled) && !isSharedMailbox(row);
}

const isSharedMailbox = (row: Row): boolean =>
  row
    .cells('ignore', 'attribute')
    .some(({ key, text }) => key.endsWith('recipienttypedetails') && SHARED_MAILBOX_TYPE.test(text));
