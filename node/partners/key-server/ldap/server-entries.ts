/** The directory's own entries: the root DSE (RFC 4512 §5.1), the schema (§4.2), and the location of OpenPGP keys. */
import { type Entry, PAGED_RESULTS } from './message.ts';
import { childDn, type Rdn, SUFFIX } from './names.ts';

export const START_TLS = '1.3.6.1.4.1.1466.20037';
const SCHEMA = 'cn=Subschema';

export function rootEntry({ offersStartTls }: { offersStartTls: boolean }): Entry {
  return {
    dn: '',
    attributes: [
      ['objectClass', ['top']],
      ['namingContexts', [SUFFIX]],
      ['subschemaSubentry', [SCHEMA]],
      ['supportedLDAPVersion', ['3']],
      ['supportedControl', [PAGED_RESULTS]],
      ...(offersStartTls ? ([['supportedExtension', [START_TLS]]] as const) : []),
    ],
  };
}

/** An entry that is neither a user nor a key. Any unknown name is treated as a container of users. */
export function serverEntry(name: string, { type, value, parent }: Rdn): Entry {
  const rdn = `${type}=${value}`.toLowerCase();
  if (rdn === SCHEMA.toLowerCase()) return schemaEntry();
  if (rdn !== 'cn=pgpserverinfo')
    return {
      dn: name,
      attributes: [
        ['objectClass', ['top', 'extensibleObject']],
        [type, [value]],
      ],
    };
  const base = parent === '' ? SUFFIX : parent;
  return {
    dn: childDn('cn', 'PGPServerInfo', parent),
    attributes: [
      ['objectClass', ['top', 'pgpServerInfo']],
      ['cn', ['PGPServerInfo']],
      ['pgpBaseKeySpaceDN', [base]],
      // With these two values, GnuPG searches by address and fingerprint rather than by pattern.
      ['pgpSoftware', ['GnuPG']],
      ['pgpVersion', ['2']],
    ],
  };
}

const TEXT = 'EQUALITY caseIgnoreMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15';
const MAIL = 'EQUALITY caseIgnoreIA5Match SYNTAX 1.3.6.1.4.1.1466.115.121.1.26';

/** The attributes that mail clients request (RFC 4519, RFC 4523, RFC 4524, RFC 2798). */
function schemaEntry(): Entry {
  return {
    dn: SCHEMA,
    attributes: [
      ['objectClass', ['top', 'subschema']],
      ['cn', ['Subschema']],
      [
        'attributeTypes',
        [
          "( 2.5.4.0 NAME 'objectClass' EQUALITY objectIdentifierMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.38 )",
          `( 2.5.4.3 NAME ( 'cn' 'commonName' ) ${TEXT} )`,
          `( 2.5.4.4 NAME ( 'sn' 'surname' ) ${TEXT} )`,
          `( 0.9.2342.19200300.100.1.3 NAME ( 'mail' 'rfc822Mailbox' ) ${MAIL} )`,
          "( 2.5.4.36 NAME 'userCertificate' SYNTAX 1.3.6.1.4.1.1466.115.121.1.8 )",
        ],
      ],
      [
        'objectClasses',
        [
          "( 2.5.6.0 NAME 'top' ABSTRACT MUST objectClass )",
          "( 2.5.6.6 NAME 'person' SUP top STRUCTURAL MUST ( sn $ cn ) )",
          "( 2.5.6.7 NAME 'organizationalPerson' SUP person STRUCTURAL )",
          "( 2.16.840.1.113730.3.2.2 NAME 'inetOrgPerson' SUP organizationalPerson STRUCTURAL MAY ( mail $ userCertificate ) )",
        ],
      ],
    ],
  };
}
