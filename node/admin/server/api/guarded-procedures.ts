/** Who can be the second person for an act: whoever may do it himself. */
import { CHOSEN_ACTS, type ChosenAct } from '#domain/admin/approvals/guarded-acts.ts';

export const ACT_PROCEDURES: Readonly<Record<ChosenAct, string>> = {
  'export-private-key': 'certificates.exportPrivate',
  'take-root-key': 'authorities.saveKey',
  'reissue-certificates': 'issuance.beginReissue',
  'erase-person': 'erasure.erase',
  'release-held-mail': 'queue.actOnHeld',
  'publish-rules': 'policy.publish',
  'recover-cluster': 'cluster.recover',
};

export function actsOf(procedures: ReadonlySet<string>): ChosenAct[] {
  return procedures.has('approvals.decide')
    ? CHOSEN_ACTS.filter((act) => procedures.has(ACT_PROCEDURES[act]))
    : [];
}
