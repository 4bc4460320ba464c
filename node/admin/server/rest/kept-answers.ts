/**
 * The changes whose answers are kept in the log, sealed, for a request that is repeated. The answer `null` is always kept.
 *
 * No answer with a password or a private key belongs here: an event stays for ever.
 */
export const KEPT_ANSWERS: ReadonlySet<string> = new Set([
  'certificates.createKeys',
  'certificates.import',
  'certificates.look',
  'door.setRules',
  'people.enrollList',
]);
