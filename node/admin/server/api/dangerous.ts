/**
 * The procedures before which operators prove again who they are (docs/operations/sign-in.md): whoever finds an unlocked screen or steals a
 * cookie must not take secrets along, destroy anything for good, or leave a way back in.
 */
import { AdminRefusal } from './admin-request.ts';
import type { Caller } from './context.ts';

/** Asked where the sign-in policy says so. One name a line; a test finds one that is no procedure. */
export const DANGEROUS: ReadonlySet<string> = new Set([
  // Private keys leave, or are destroyed.
  'certificates.exportPrivate',
  'certificates.exportRevocation',
  'certificates.recover',
  'authorities.saveKey',
  'authorities.removeKey',
  'backups.set',
  'devices.issueCertificate',
  'erasure.erase',
  'keyHome.move',

  // The whole log, with the hashes of all operators' passwords.
  'logExport.begin',

  // Passwords are shown.
  'pdf.show',
  'webmail.resetPassword',
  'webmail.reopen',
  'webmail.removeSecondStep',
  'devices.newPassword',
  'cloud.words',
  'cloudGuide.script',
  'cloudGuide.googleSteps',

  // Mail takes another way, or the page is opened to others.
  'settings.changeNetwork',
  'settings.changeSystem',
  'setup.carryOut',

  // The cluster: a token lets a machine in, which then gets all keys.
  'cluster.token',
  'cluster.replace',
  'cluster.recover',

  // There is no way back to the version before.
  'upgrade.begin',

  // Whoever has the key of a page, or is the machine's DNS server or router, can read along.
  'serverCertificates.upload',
  'serverCertificates.order',
  'network.try',

  // Who may do what.
  'approvals.decide',
  'approvals.setPolicy',
  'operators.create',
  'operators.setRoles',
  'operators.setScope',
  'operators.resetPassword',
  'operators.setEnabled',
  'roles.set',
  'roles.remove',
  'tokens.make',
  'signIn.setPolicy',
  'signIn.setProvider',
  'signIn.removeProvider',
  'signIn.bind',
  'signIn.removeFactor',
  'signIn.makeBreakGlass',
  'signIn.acknowledgeBreakGlass',
]);

/** Throws `needs-confirmation` for a session whose last proof is too long ago. Command line and API tokens are never asked. */
export function refuseUnconfirmed(procedure: string, { session }: Caller): void {
  if (session?.confirmsDangerous && DANGEROUS.has(procedure) && !session.isRecent) throw needsConfirmation();
}

export const needsConfirmation = (): AdminRefusal =>
  new AdminRefusal(
    'needs-confirmation',
    'Confirm that it is you (session.confirm, or sign in again), then repeat the call.',
  );
