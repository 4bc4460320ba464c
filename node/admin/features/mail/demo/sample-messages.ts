/** The messages behind the demo mailbox's buttons. Only the rules decide how they are protected. */
import {
  DEMO_PATIENT_DOMAIN,
  DEMO_PDF_RECIPIENT,
  DEMO_WEBMAIL_RECIPIENT,
} from '#domain/policy/templates/demo-rules.ts';
import {
  DEMO_PARTNER,
  DEMO_PARTNER_NAME,
  DEMO_PARTNER_PGP,
  DEMO_USER,
} from '#node/mail/demo/demo-material.ts';
import type { Draft } from './submit-draft.ts';

export const SAMPLE_KINDS = ['smime', 'openpgp', 'pdf', 'webmail', 'content'] as const;
export type SampleKind = (typeof SAMPLE_KINDS)[number];

const ALICE = { name: 'Alice Example', address: DEMO_USER };

const LAB_RESULTS_CSV =
  'Test,Result,Reference range\r\nHaemoglobin,14.1 g/dl,12.0-16.0\r\nFerritin,88 ng/ml,15-150\r\n';
const DISCHARGE_LETTER =
  'Discharge letter\r\n\r\nDiagnosis: fracture of the left wrist\r\nMedication: ibuprofen 400 mg as needed\r\n';

function labResultsDraft(name: string, address: string): Draft {
  const [firstName] = name.split(' ');
  return {
    from: ALICE,
    to: [{ name, address }],
    subject: 'Laboratory results',
    text: `Dear ${firstName},\n\nHere are the results we discussed. Only you can read them.\n\nAlice\n`,
    attachment: { name: 'results.csv', content: Buffer.from(LAB_RESULTS_CSV) },
  };
}

export const SAMPLE_MESSAGES: Readonly<Record<SampleKind, Draft>> = {
  smime: labResultsDraft(DEMO_PARTNER_NAME, DEMO_PARTNER),
  openpgp: labResultsDraft(DEMO_PARTNER_NAME, DEMO_PARTNER_PGP),
  pdf: labResultsDraft('Paula Patient', DEMO_PDF_RECIPIENT),
  webmail: labResultsDraft('Walter Patient', DEMO_WEBMAIL_RECIPIENT),
  // Only the attachment is sensitive.
  content: {
    from: ALICE,
    to: [{ name: 'Hanna Patient', address: `hanna@${DEMO_PATIENT_DOMAIN}` }],
    subject: 'Your documents',
    text: 'Dear Hanna,\n\nHere is the document you asked for.\n\nAlice\n',
    attachment: { name: 'document.txt', content: Buffer.from(DISCHARGE_LETTER) },
  },
};
