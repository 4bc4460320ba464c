/** Attachment conditions on content that cannot be inspected. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { AttachmentFacts } from '#domain/policy/facts.ts';
import { planUnderUncertainty } from '#domain/policy/plan-uncertain.ts';
import { book, mail, partner } from './facts.ts';

const FRAGMENT = { name: '', type: 'message/partial', isOpaque: true };
const PDF = { attachment: { name: '*.pdf' } };
const ENCRYPT = { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' };
const NOTHING = { do: 'nothing' };

function planned(
  when: object,
  [first, rest]: object[],
  attachments: AttachmentFacts[] = [FRAGMENT],
  past: string[] = [],
) {
  const rules = [
    { name: 'first', when, passes: [{ actions: [first] }] },
    { name: 'rest', when: { always: true }, passes: [{ actions: [rest] }] },
  ];
  return planUnderUncertainty(book(rules), { ...mail, attachments }, partner, past);
}

describe('content that cannot be inspected', () => {
  it('gets the stricter rule, whichever way round the condition is written', () => {
    const asked = [{ name: '*.pdf' }, { type: 'image/*' }, { any: true }, { any: false }, { countOver: 3 }];
    for (const when of asked.flatMap((attachment) => [{ attachment }, { not: { attachment } }]))
      for (const strict of [ENCRYPT, { do: 'hold' }, { do: 'backToSender' }])
        for (const lax of [NOTHING, { do: 'sign' }]) {
          assert.equal(planned(when, [strict, lax]).rule, 'first');
          assert.equal(planned(when, [lax, strict]).rule, 'rest');
        }
  });

  it('causes no uncertainty if the rest of the message decides', () => {
    const scan = { name: 'scan.pdf', type: 'application/pdf' };
    assert.equal(planned(PDF, [NOTHING, ENCRYPT], [FRAGMENT, scan]).rule, 'first');
    assert.equal(planned({ attachment: { type: 'message/partial' } }, [NOTHING, ENCRYPT]).rule, 'first');
    assert.equal(planned({ all: [PDF, { direction: 'incoming' }] }, [ENCRYPT, NOTHING]).rule, 'rest');
  });

  it('includes the type of a uuencoded file, but not its name', () => {
    const uuencoded = [{ name: 'notes.txt', type: '' }];
    assert.equal(planned(PDF, [ENCRYPT, NOTHING], uuencoded).rule, 'rest');
    assert.equal(
      planned({ attachment: { type: 'application/pdf' } }, [ENCRYPT, NOTHING], uuencoded).rule,
      'first',
    );
  });

  it('is quarantined rather than deleted, and can be released', () => {
    const actions = [{ do: 'delete' }, NOTHING];
    const { rule, end } = planned(PDF, actions);
    assert.deepEqual(
      [rule, end],
      ['first', { kind: 'hold', reason: 'the attachments cannot be inspected', byRule: true }],
    );
    assert.equal(planned(PDF, actions, [FRAGMENT], ['first']).end.kind, 'delivered');
  });

  it('does not change the replay of a decision that was recorded without this fact', () => {
    assert.equal(planned(PDF, [ENCRYPT, NOTHING], [{ name: '', type: 'message/partial' }]).rule, 'rest');
  });
});
