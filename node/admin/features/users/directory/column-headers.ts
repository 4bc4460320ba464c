/** Recognises a list's columns by their headers: English, German, Dutch, and Active Directory and Exchange attribute names. */
import { standardAttribute } from '#domain/users/attribute-names.ts';

export type ColumnRole =
  | 'address'
  /** One or more further addresses of the same user. */
  | 'other-address'
  /** Used as the address if there is no other. */
  | 'login'
  /** A name by which group lists refer to the user. */
  | 'known-as'
  /** Joined into a name if there is no other. */
  | 'given-name'
  | 'surname'
  /** The groups that this user or group belongs to. */
  | 'member-of'
  /** A single group, of which this row describes a member. */
  | 'group'
  | 'members'
  | 'attribute'
  | 'other';

const HEADER_PATTERNS: readonly (readonly [ColumnRole, RegExp])[] = [
  ['address', /^(?:primary|windows|work|business|geschäftliche)?(?:e?mail|smtp)(?:address|adresse|adres)?$/],
  ['other-address', /^(?:proxyaddresses|emailaddresses|aliases|aliasadressen)$/],
  ['login', /^(?:userprincipalname|upn|benutzerprinzipalname)$/],
  [
    'member-of',
    /^(?:memberof|groups|gruppen|groepen|mitgliedvon|mitgliedschaften|lidvan|groupmemberships?)$/,
  ],
  [
    'group',
    /^(?:group|gruppe|groep|groupname|gruppenname|groepsnaam|distributionlist|verteiler|distributielijst)$/,
  ],
  [
    'members',
    /^(?:members?|uniquemember|memberuid|mitglied(?:er)?|leden|lid|(?:member|mitglied)s?(?:e?mail|adresse|address))$/,
  ],
  [
    'known-as',
    /^(?:dn|distinguishedname|objectsid|samaccountname|cn|name|displayname|fullname|anzeigename|vollständigername|weergavenaam|naam)$/,
  ],
];

/** Active Directory returns part of a long list as `member;range=0-1499`. */
export const normaliseHeader = (title: string): string =>
  title
    .normalize('NFC')
    .toLowerCase()
    .replace(/;range=.*$/, '')
    .replace(/[\s._-]+/g, '');

export const isDnHeader = (title: string): boolean =>
  /^(?:dn|distinguishedname)$/.test(normaliseHeader(title));

/** `extraHeaders` holds the normalised headers of additional columns that an operator selected. */
export function columnRoleOf(title: string, extraHeaders: ReadonlySet<string>): ColumnRole {
  const normalised = normaliseHeader(title);
  if (normalised === 'uid') return extraHeaders.has(normalised) ? 'attribute' : 'known-as';
  if (!extraHeaders.has(normalised)) {
    if (/^(?:givenname|firstname|vorname|voornaam)$/.test(normalised)) return 'given-name';
    if (/^(?:sn|surname|lastname|nachname|achternaam)$/.test(normalised)) return 'surname';
  }
  const role = HEADER_PATTERNS.find(([, titles]) => titles.test(normalised))?.[0];
  if (role) return role;
  return normalised !== '' && (standardAttribute(title) !== null || extraHeaders.has(normalised))
    ? 'attribute'
    : 'other';
}
