/**
 * Recognises a list's columns by their headers: English, German, Dutch and French, and as Active Directory, Exchange,
 * Entra ID, Microsoft 365 and Google Workspace export them.
 */
import {
  attributeName,
  findAttributeByHeading,
  findStandardAttribute,
} from '#domain/users/attribute-names.ts';

/** What a column is read as. An operator can choose one for each column. */
export const COLUMN_ROLES = [
  'address',
  /** One or more further addresses of the same user. */
  'aliases',
  /** Used as the address if there is no other. */
  'sign-in-name',
  'name',
  /** Joined into a name if there is no other. */
  'first-name',
  'last-name',
  /** An account name, DN or SID by which group lists refer to the user. */
  'account',
  /** The groups that this user or group belongs to. */
  'groups',
  /** A single group, of which this row describes a member. */
  'group',
  'members',
  /** The account's state. The two differ in what "yes" means. */
  'enabled',
  'disabled',
  'attribute',
  'ignore',
] as const;
export type ColumnRole = (typeof COLUMN_ROLES)[number];

type Patterns = readonly (readonly [ColumnRole, RegExp])[];

/** These columns keep their role even if an operator selects them as attributes. */
const FIXED_HEADERS: Patterns = [
  ['address', /^(?:primary|windows|work|business|geschäftliche)?(?:e?mail|smtp)(?:address|adresse|adres)?$/],
  ['aliases', /^(?:proxyaddresses|emailaddresses|aliases|aliasadressen)$/],
  ['sign-in-name', /^(?:userprincipalname|upn|benutzerprinzipalname)$/],
  ['groups', /^(?:memberof|groups|gruppen|groepen|mitgliedvon|mitgliedschaften|lidvan|groupmemberships?)$/],
  [
    'group',
    /^(?:group|gruppe|groep|groupname|gruppenname|groepsnaam|distributionlist|verteiler|distributielijst)$/,
  ],
  [
    'members',
    /^(?:members?|uniquemember|memberuid|mitglied(?:er)?|leden|lid|(?:member|mitglied)s?(?:e?mail|adresse|address))$/,
  ],
  ['account', /^(?:dn|distinguishedname|objectsid|samaccountname)$/],
  ['name', /^(?:cn|name|displayname|fullname|anzeigename|vollständigername|weergavenaam|naam)$/],
];

const OTHER_HEADERS: Patterns = [
  ['address', /^(?:(?:adresse)?(?:courriel|e?mail)|adresse(?:électronique|demessagerie)|primaryemail)$/],
  ['aliases', /^(?:proxyadressen|adressesproxy)$/],
  ['sign-in-name', /^(?:signinname|nomdutilisateurprincipal)$/],
  ['name', /^(?:nom|nomcomplet|nomdaffichage|volledigenaam)$/],
  ['first-name', /^(?:givenname|firstname|vorname|voornaam|prénom|tussenvoegsels?)$/],
  ['last-name', /^(?:sn|surname|lastname|familyname|nachname|familienname|achternaam|nomdefamille)$/],
  ['account', /^uid$/],
  ['groups', /^(?:groupes|membrede)$/],
  ['group', /^(?:groupe|groupemail)$/],
  ['members', /^membres?$/],
  [
    'enabled',
    /^(?:(?:account)?(?:enabled|status)|useraccountcontrol|active|aktiv|aktiviert|actief|actif|statut)$/,
  ],
  [
    'disabled',
    /^(?:(?:account)?disabled|blockcredential|(?:signin)?blocked|suspended|nsaccountlock|gesperrt|deaktiviert|anmeldeinformationenblockieren|geblokkeerd)$/,
  ],
];

/** Active Directory returns part of a long list as `member;range=0-1499`. Google appends notes such as `[Required]`. */
export const normaliseHeader = (title: string): string =>
  title
    .normalize('NFC')
    .toLowerCase()
    .replace(/;range=.*$|\[(?:required|read only|upload only)\]/, '')
    .replace(/[\s._/'’:*-]+/g, '');

/** `key` is a normalised header. */
export const isDnHeader = (key: string): boolean => key === 'dn' || key === 'distinguishedname';

export interface ColumnMeaning {
  readonly role: ColumnRole;
  /** The attribute's name in rules; null for other roles. */
  readonly attribute: string | null;
}

/** `isSelected`: an operator wants the column as an attribute, or rules can already use it under its own name. */
export function detectColumnMeaning(title: string, isSelected: boolean): ColumnMeaning {
  const key = normaliseHeader(title);
  const role = [...FIXED_HEADERS, ...(isSelected ? [] : OTHER_HEADERS)].find(([, pattern]) =>
    pattern.test(key),
  )?.[0];
  if (role || key === '') return { role: role ?? 'ignore', attribute: null };
  const attribute = isSelected
    ? attributeName(title)
    : (findStandardAttribute(title) ?? findAttributeByHeading(key));
  return { role: attribute === null ? 'ignore' : 'attribute', attribute };
}

/** Parses an operator's choice: a role, or `attribute:NAME`. Null if it is neither. */
export function parseColumnChoice(choice: string, title: string): ColumnMeaning | null {
  const [, roleName, name = ''] = /^([^:]*)(?::(.*))?$/.exec(choice) ?? [];
  const role = COLUMN_ROLES.find((candidate) => candidate === roleName);
  if (role !== 'attribute') return role && name === '' ? { role, attribute: null } : null;
  return { role, attribute: attributeName(name.trim() || title) };
}
