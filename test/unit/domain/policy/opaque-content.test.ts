/** Attachment conditions on content that cannot be inspected. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { AttachmentFacts, DetectedFile } from '#domain/policy/facts.ts';
import { needsDetectedTypes } from '#domain/policy/rules/detected-types.ts';
import { ruleSetSchemaVersion } from '#domain/policy/rules/rule-set-record.ts';
import { compileRules, mail, partner, planRecipient } from './facts.ts';

const FRAGMENT = { name: '', type: 'message/partial', isOpaque: true };
const PDF = { attachment: { name: '*.pdf' } };
const ENCRYPT = { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' };
const NOTHING = { do: 'nothing' };

function planFor(
  when: object,
  [first, rest]: object[],
  attachments: AttachmentFacts[] = [FRAGMENT],
  past: string[] = [],
) {
  const rules = [
    { name: 'first', when, passes: [{ actions: [first] }] },
    { name: 'rest', when: { always: true }, passes: [{ actions: [rest] }] },
  ];
  return planRecipient(compileRules(rules), { ...mail, attachments }, partner, past);
}

describe('content that cannot be inspected', () => {
  it('gets the stricter rule, whichever way round the condition is written', () => {
    const conditions = [
      { name: '*.pdf' },
      { type: 'image/*' },
      { any: true },
      { any: false },
      { countOver: 3 },
    ];
    for (const when of conditions.flatMap((attachment) => [{ attachment }, { not: { attachment } }]))
      for (const strict of [ENCRYPT, { do: 'hold' }, { do: 'backToSender' }])
        for (const lax of [NOTHING, { do: 'sign' }]) {
          assert.equal(planFor(when, [strict, lax]).rule, 'first');
          assert.equal(planFor(when, [lax, strict]).rule, 'rest');
        }
  });

  it('is ignored if the rest of the message decides the condition', () => {
    const scan = { name: 'scan.pdf', type: 'application/pdf' };
    assert.equal(planFor(PDF, [NOTHING, ENCRYPT], [FRAGMENT, scan]).rule, 'first');
    assert.equal(planFor({ attachment: { type: 'message/partial' } }, [NOTHING, ENCRYPT]).rule, 'first');
    assert.equal(planFor({ all: [PDF, { direction: 'incoming' }] }, [ENCRYPT, NOTHING]).rule, 'rest');
  });

  it('includes the type of a uuencoded file, but not its name', () => {
    const uuencoded = [{ name: 'notes.txt', type: '' }];
    assert.equal(planFor(PDF, [ENCRYPT, NOTHING], uuencoded).rule, 'rest');
    assert.equal(
      planFor({ attachment: { type: 'application/pdf' } }, [ENCRYPT, NOTHING], uuencoded).rule,
      'first',
    );
  });

  it('is quarantined rather than deleted, and can be released', () => {
    const actions = [{ do: 'delete' }, NOTHING];
    const { rule, end } = planFor(PDF, actions);
    assert.equal(rule, 'first');
    assert.deepEqual(end, { kind: 'hold', reason: 'the attachments cannot be inspected', byRule: true });
    assert.equal(planFor(PDF, actions, [FRAGMENT], ['first']).end.kind, 'delivered');
  });

  it('does not change the replay of a decision that was recorded without this fact', () => {
    assert.equal(planFor(PDF, [ENCRYPT, NOTHING], [{ name: '', type: 'message/partial' }]).rule, 'rest');
  });
});

describe('the detected type', () => {
  const declared = { name: 'invoice.pdf', type: 'application/pdf' };
  const program = { ...declared, detectedType: 'application/x-executable' };
  const document = { ...declared, detectedType: 'application/pdf' };
  const ruleSet = (when: object) =>
    compileRules([
      { name: 'first', when, passes: [{ actions: [{ do: 'hold' }] }] },
      { name: 'rest', when: { always: true }, passes: [{ actions: [NOTHING] }] },
    ]);
  const ruleFor = (attachment: object, detectedFiles?: DetectedFile[]) =>
    planRecipient(
      ruleSet({ attachment }),
      { ...mail, attachments: [declared], ...(detectedFiles && { detectedFiles }) },
      partner,
    ).rule;
  const PROGRAM = { detectedType: '*/x-executable' };

  it('matches by content, while `type` still matches the label', () => {
    assert.equal(ruleFor(PROGRAM, [program]), 'first');
    assert.equal(ruleFor(PROGRAM, [document]), 'rest');
    assert.equal(ruleFor({ type: '*/x-executable' }, [program]), 'rest');
  });

  it('must hold for the same file as the name', () => {
    assert.equal(ruleFor({ ...PROGRAM, name: '*.pdf' }, [program]), 'first');
    assert.equal(ruleFor({ ...PROGRAM, name: '*.pdf' }, [document, { ...program, name: 'tool' }]), 'rest');
    assert.equal(ruleFor({ ...PROGRAM, countOver: 1 }, [program]), 'rest');
  });

  it('gets the stricter rule if a file could not be examined', () => {
    assert.equal(ruleFor(PROGRAM, [{ ...declared, detectedType: '' }]), 'first');
  });

  it('falls back to the declared type if the file content is not available', () => {
    assert.equal(ruleFor({ detectedType: 'application/pdf' }), 'first');
  });

  it('is determined only for a rule that tests it and can apply', () => {
    const needsDetection = (when: object) =>
      needsDetectedTypes(ruleSet(when).source, { ...mail, attachments: [declared] }, partner);
    const incoming = { all: [{ direction: 'incoming' }, { attachment: PROGRAM }] };
    assert.equal(needsDetection({ attachment: PROGRAM }), true);
    assert.equal(needsDetection(incoming), false);
    assert.equal(needsDetection(PDF), false);
  });

  it('needs rule set schema 7', () => {
    assert.equal(
      ruleSetSchemaVersion(ruleSet({ all: [{ direction: 'incoming' }, { attachment: PROGRAM }] }).source),
      7,
    );
    assert.equal(ruleSetSchemaVersion(ruleSet(PDF).source), 1);
  });
});
