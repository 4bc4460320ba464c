/**
 * The word lists of the ready-made content rules, in English, German, Dutch and French. One name of a document is enough
 * for a match, but it takes several terms. Phrases from signatures and disclaimers, such as "privileged and confidential"
 * or the name of a department, are left out, since every message would have them.
 */

const splitTerms = (...languages: string[]): string[] => languages.flatMap((text) => text.split(/,\s+/));

export const HEALTH_DOCUMENTS = splitTerms(
  `discharge letter*, discharge summar*, referral letter*, clinic letter*, medical report*, medical record number,
  pathology report*, radiology report*, operative report*, lab result*, laboratory result*, medication list*, sick note*,
  fit note*`,
  `*arztbrief*, entlassbrief*, entlassungsbrief*, entlassbericht*, entlassungsbericht*, austrittsbericht*, arztbericht*,
  befundbericht*, laborbefund*, operationsbericht*, OP-Bericht*, epikrise, medikationsplan*, überweisungsschein*,
  arbeitsunfähigkeitsbescheinigung*`,
  `ontslagbrie*, verwijsbrie*, specialistenbrie*, operatieverslag*, labuitslag*, laboratoriumuitslag*,
  medicatieoverzicht*, medisch verslag, medische verklaring*`,
  `lettre de sortie, lettre de liaison, compte rendu d'hospitalisation, compte rendu opératoire, certificat médical,
  rapport médical, résultats d'analyses`,
);

export const HEALTH_TERMS = splitTerms(
  `diagnosis, diagnosed, prognosis, symptom*, medical history, medication*, dosage*, prescribed, biops*, tumour, tumours, tumor, tumors, carcinom*,
  metasta*, chemotherap*, diabetes mellitus, diabetic,
  hypertension, HIV, hepatitis, dementia, depression, schizophren*, pregnan*, allergic, allergies,
  blood pressure, blood test*, date of birth, ICD-10, MRI`,
  `*diagnose, *diagnosen, diagnostiziert*, tumoren, diabetiker*, allergie, allergien, allergisch*,
  *anamnese, *befund, *befunde, medikation, medikament*, dosierung*, *karzinom*, hypertonie, demenz, schwanger*,
  blutdruck, blutbild, *fraktur, *infarkt, geburtsdatum, stationäre aufnahme, MRT`,
  `voorgeschiedenis, medicatie, dosering*, voorgeschreven, carcinoom, uitzaaiing*, hypertensie, dementie, depressie,
  zwanger*, bloeddruk, bloedonderzoek, geboortedatum, lichamelijk onderzoek`,
  `antécédents médicaux, posologie, tumeur*, chimiothérapie, hépatite, démence, grossesse, VIH, tension artérielle,
  prise de sang, date de naissance, IRM`,
);

export const FINANCE_DOCUMENTS = splitTerms(
  `payslip*, pay slip*, pay stub*, bank statement*, credit card statement*, tax return, tax returns, tax assessment*,
  credit report*, loan agreement*, mortgage application*`,
  `gehaltsabrechnung*, lohnabrechnung*, entgeltabrechnung*, lohnsteuerbescheinigung*, lohnausweis*, kontoauszug*,
  depotauszug*, *steuerbescheid*, *steuererklärung, bonitätsauskunft, darlehensvertrag*, kreditvertrag*`,
  `loonstro*, salarisstro*, salarisspecificatie*, jaaropga*, bankafschrift*, rekeningafschrift*, belastingaangifte*,
  belastingaanslag*, leningsovereenkomst*, hypotheekaanvraag`,
  `bulletin de paie, bulletin de salaire, fiche de paie, relevé de compte, relevé bancaire, avis d'imposition,
  déclaration de revenus, contrat de prêt`,
);

export const FINANCE_TERMS = splitTerms(
  `salary, salaries, gross pay, net pay, account balance, credit limit, credit score, overdraft, arrears, mortgage,
  taxable income, pension contribution*, cardholder, CVV, CVC, garnishment`,
  `*gehalt, bruttolohn, nettolohn, kontostand, kreditrahmen, *darlehen, zahlungsrückstand, lohnsteuer, steuerklasse,
  karteninhaber*, *pfändung`,
  `*salaris, brutoloon, nettoloon, saldo, kredietlimiet, hypotheek, betalingsachterstand, loonheffing, kaarthouder,
  loonbeslag`,
  `salaire*, net à payer, solde du compte, découvert bancaire, hypothèque, arriérés, revenu imposable,
  titulaire de la carte, saisie sur salaire`,
);

export const LEGAL_DOCUMENTS = splitTerms(
  `statement of claim, particulars of claim, statement of defence, witness statement*, affidavit*, subpoena*,
  settlement agreement*, without prejudice save as to costs, indictment*, last will and testament, legal opinion*`,
  `klageschrift*, klageerwiderung*, anklageschrift*, berufungsbegründung*, strafbefehl*, ermittlungsakte*,
  eidesstattliche versicherung, zeugenaussage*, aufhebungsvertrag*, rechtsgutachten*, erbvertrag*`,
  `dagvaarding*, conclusie van antwoord, verweerschrift*, pleitnota*, tenlastelegging*, getuigenverklaring*,
  vaststellingsovereenkomst*, strafdossier*, echtscheidingsconvenant*`,
  `assignation en justice, acte d'accusation, protocole transactionnel, déclaration sous serment, dossier pénal,
  avis de droit, convention de divorce`,
);

export const LEGAL_TERMS = splitTerms(
  `plaintiff*, claimant*, defendant*, litigation, lawsuit*, court order*, case number, injunction*, testimony, verdict*,
  prosecut*, custody, divorce, power of attorney, criminal record*`,
  `kläger*, beklagte*, angeklagte*, beschuldigte*, rechtsstreit*, schriftsatz*, aktenzeichen, mündliche verhandlung,
  einstweilige verfügung, staatsanwaltschaft, sorgerecht, scheidung*, prozessvollmacht, vorstrafe*`,
  `eiser, eiseres, gedaagde*, rechtszaak, zaaknummer, kort geding, vonnis*, hoger beroep, officier van justitie,
  echtscheiding, strafblad`,
  `demandeur, demanderesse, défendeur, défenderesse, partie civile, mise en demeure, plaidoirie*, procureur,
  casier judiciaire, garde à vue`,
);
