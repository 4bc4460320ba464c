/** A reason is demanded only where docs/reference/audit.md says so, and the API, the commands and the dialogs agree. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { it } from 'node:test';
import { z } from 'zod';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';

const REQUIRED = {
  'access to content or secrets': `certificates.exportPrivate certificates.recover certificates.exportRevocation authorities.saveKey
    authorities.lendKey pdf.show ediscovery.begin deputies.appoint deputies.dismiss backups.set residentKeys.importKeys
    residentKeys.choose keyHome.move queue.preview queue.setPreview`,
  'trust and policy': `certificates.setTrust certificates.assign certificates.unassign certificates.chooseFirstUse discovery.configure residentKeys.accept
    residentKeys.replace
    discovery.review discovery.forget keySearch.set publicRoots.configure publicRoots.decide authorities.createIssuing
    authorities.decide authorities.installAuthority issuance.beginReissue issuers.set timeStamps.set policy.publish policy.schedule
    policy.undo sms.set sms.setNumber sms.removeNumber sms.importNumbers`,
  'withholding mail':
    'queue.giveBack queue.remove queue.drop webmail.recall webmail.withdraw webmail.setExpiry system.setRunLevel system.power',
  'revocation and removal': `certificates.revoke domainKeys.retire authorities.removeKey issuers.confirmRevocations issuers.remove
    people.withdraw people.removeDomain directory.remove directories.remove erasure.erase residentKeys.eraseCopies timeStamps.remove
    dkim.revoke tokens.revoke organisations.remove cloud.remove devices.remove cluster.takeOut cluster.remove cluster.replace
    cluster.endReplacement cluster.recover divergences.merge divergences.dismiss webmail.removeServer webmail.disable webmail.close`,
  'changing who has access': `signIn.setPolicy signIn.setProvider signIn.removeProvider signIn.bind signIn.removeFactor signIn.endSession
    signIn.makeBreakGlass signIn.acknowledgeBreakGlass approvals.decide approvals.setPolicy approvals.setProtection checkpointStamps.choose pdf.reset pdf.unlock
    operators.setScope operators.setRoles operators.resetPassword operators.setEnabled roles.set roles.remove roles.confirmSplit
    organisations.giveDomain
    organisations.isolate organisations.assignList
    devices.dropPasswords devices.distrust devices.switch webmail.resetPassword webmail.resetForSender webmail.reopen webmail.removeSecondStep`,
};
/** Whether these need a reason depends on the rest of their input. */
const CONDITIONAL = /^(?:queue\.(?:release|actOn\w+|applyToDomain)|imports\.start|publicRoots\.update)$/;

const isRequiredBy = new Map(
  ADMIN_PROCEDURES.flatMap(({ name, input }) => {
    const reason = input instanceof z.ZodObject ? input.shape.reason : undefined;
    return reason ? [[name, !reason.safeParse(undefined).success] as const] : [];
  }),
);

/** Whether the procedures that this code calls need a reason. Null if that cannot be told from the code. */
function needsReason(code: string): boolean | null {
  const names = [...code.matchAll(/\bapi\.(\w+\.\w+)/g)].map(([, name = '']) => name);
  if (names.some((name) => CONDITIONAL.test(name))) return null;
  const needs = new Set(names.flatMap((name) => isRequiredBy.get(name) ?? []));
  return needs.size === 1 ? needs.has(true) : null;
}

it('the API requires a reason for exactly the documented kinds of action', () => {
  const required = [...isRequiredBy].flatMap(([name, isRequired]) =>
    isRequired && !CONDITIONAL.test(name) ? name : [],
  );
  assert.deepEqual(required.sort(), Object.values(REQUIRED).join(' ').split(/\s+/).sort());
});

it('no command demands a reason that the API does not require', () => {
  const demand =
    /options: \{[^}]*\sreason(?:,| \})|^ {6}reason,$|need\((?:input\.)?reason|\.\.\.dryRunOptions/m;
  const commands = globSync('node/admin/cli/commands/*.ts')
    .flatMap(
      (file) =>
        readFileSync(file, 'utf8').match(
          /\bcommand\(\{$[\s\S]*?^(?: {2})?\}\)[,;]$(?=\n(?:\n|\}| {2}['\w]|$))/gm,
        ) ?? [],
    )
    .filter((code) => demand.test(code) && needsReason(code) !== null);
  assert.ok(commands.length > 30);
  assert.deepEqual(
    commands.filter((code) => !needsReason(code)),
    [],
  );
});

it('a dialog demands a reason exactly if the API requires one', () => {
  const dialogs = globSync('admin-ui/src/pages/**/*.tsx')
    .flatMap((file) => [
      ...readFileSync(file, 'utf8').matchAll(/^( *)<Reason(?:Dialog|Button)$[\s\S]*?^\1\/?>/gm),
    ])
    .map(([code]) => code)
    .filter((code) => needsReason(code) !== null && !/needsReason=\{(?!false)/.test(code));
  assert.ok(dialogs.length > 30);
  assert.deepEqual(
    dialogs.filter((code) => needsReason(code) === code.includes('needsReason={false}')),
    [],
  );
});
