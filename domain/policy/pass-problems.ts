/** Finds the contradictions among a rule's actions that the schema cannot detect. */

import { type Action, CARDINALITY, isRedirected, type Pass, TERMINAL_ACTIONS } from './actions.ts';
import { type Reason, reason } from './reasons.ts';

const findTerminalAction = ({ actions }: Pass): Action['do'] | undefined =>
  actions.find((action) => TERMINAL_ACTIONS.includes(action.do))?.do;

const hasAction = ({ actions }: Pass, name: Action['do']): boolean =>
  actions.some((action) => action.do === name);

/** Finds passes of a rule that contradict each other. Each problem is returned with the index of its pass. */
export function findPassOrderProblems(passes: readonly Pass[]): [number, Reason][] {
  return passes.flatMap((pass, index): [number, Reason][] => {
    const problem = findConflict(pass, passes.slice(0, index));
    return problem === null ? [] : [[index, problem]];
  });
}

function findConflict(pass: Pass, earlier: readonly Pass[]): Reason | null {
  const earlierTerminal = earlier.map(findTerminalAction).find((name) => name !== undefined);
  if (earlierTerminal) return reason('problem.passUnreached', { action: earlierTerminal });
  const terminal = findTerminalAction(pass);
  if (terminal === 'hold' && earlier.length > 0)
    return "'hold' keeps all copies back, those of the passes before it, too: make a rule of its own";
  if (hasAction(pass, 'scan') && earlier.some((other) => hasAction(other, 'scan')))
    return reason('problem.actionTwice', { action: 'scan' });
  if (terminal || isRedirected(pass)) return null;
  const hasConflictingCopy = earlier
    .filter((other) => other.deliverTo === pass.deliverTo && !isRedirected(other))
    .some((other) => hasAction(other, 'encrypt') !== hasAction(pass, 'encrypt'));
  return hasConflictingCopy ? reason('problem.bothCopies') : null;
}

/** Finds the actions of one pass that exclude each other. */
export function findPassProblems(pass: Pass): Reason[] {
  const names = pass.actions.map((action) => action.do);
  const problems = findCardinalityProblems(names);
  const removesSignature = pass.actions.some((action) => action.do === 'verify' && action.removeSignature);
  // Without `decrypt`, opaque and inline signatures would stay.
  if (removesSignature && !names.includes('decrypt')) problems.push(reason('problem.removalNeedsDecrypt'));
  const terminal = findTerminalAction(pass);
  if (terminal) {
    if (names.includes('forward')) problems.push(`'forward' has no effect together with '${terminal}'`);
    if (names.includes('scan')) problems.push(`'scan' has no effect together with '${terminal}'`);
    if (names.includes('route')) problems.push(reason('problem.routeUnused', { action: terminal }));
  }
  if (isRedirected(pass) && pass.deliverTo !== undefined)
    problems.push("'deliverTo' and 'forward' with 'instead' exclude each other");
  return problems;
}

function findCardinalityProblems(names: readonly Action['do'][]): Reason[] {
  const problems: Reason[] = [];
  const mainActions = names.filter((name) => CARDINALITY[name] !== 'auxiliary' && name !== 'makeKeys');
  const exclusiveAction = mainActions.find((name) => CARDINALITY[name] === 'exclusive');
  if (exclusiveAction && mainActions.length > 1)
    problems.push(reason('problem.actionAlone', { action: exclusiveAction }));
  const duplicates = names.filter(
    (name, i) =>
      (CARDINALITY[name] === 'once' || CARDINALITY[name] === 'auxiliary') && names.indexOf(name) !== i,
  );
  for (const name of new Set(duplicates)) problems.push(reason('problem.actionTwice', { action: name }));
  // Otherwise a rule that was only meant to notify someone would send the message unencrypted, or not at all.
  if (mainActions.length === 0)
    problems.push(reason('problem.mainActionMissing', { action: String(names[0]) }));
  return problems;
}
