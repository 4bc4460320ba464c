/**
 * Plans the replacement of the built-in CA, whose names cannot be changed. Outside demo mode, only a CA with an example
 * name is replaced, and one that somebody may rely on only at the operator's request.
 */

import type { Answers } from '#domain/admin/setup/first-run.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { isProcessEnabled } from '#node/host/supervisor/process-table.ts';
import { toCaSettings } from '#node/pki/ca/ca-ports.ts';
import { type CaNames, findExampleName, readCaNames } from '#node/pki/ca/example-names.ts';
import { readCa } from '#node/pki/ca/own-ca.ts';
import { canReplaceRoot } from '#node/pki/ca/replace-root.ts';
import { EXAMPLE_ORGANIZATION } from '#node/platform/config/setting-defaults.ts';
import { formatCaName } from './answer-settings.ts';
import { type CaUseDeps, findCaUse } from './ca-use.ts';
import { createFinding, type Finding } from './findings.ts';

interface CurrentCa extends CaNames {
  /** Nothing has left this machine. */
  readonly isDemo: boolean;
  /** Whether the setup may replace the CA with one that has other names. */
  readonly mayBeNamed: boolean;
}

export interface CaPlan {
  /** Null if the CA stays. */
  readonly replacement: CaNames | null;
  /** The replacement must be abandoned if the CA is used in the meantime. */
  readonly requiresUnused: boolean;
  /** Whether the answer's names go into the settings. */
  readonly updatesSettings: boolean;
  readonly findings: readonly Finding[];
}

const NO_NAMES: CaNames = { commonName: '', organization: '', country: '', crlUrl: '' };

export async function readCurrentCa(deps: ServiceDeps): Promise<CurrentCa> {
  const { settings, layout } = deps;
  const root = await readCa(deps);
  const names = root ? readCaNames(root.certificate, root.facts.crlUrl) : NO_NAMES;
  // In a cluster, other gateways may already have sent mail.
  const isDemo = settings.tryOut && !isProcessEnabled('peer', settings, layout);
  const mayBeNamed = (isDemo || findExampleName(names) !== null) && (await canReplaceRoot(deps));
  return { ...names, isDemo, mayBeNamed };
}

const isSameCa = (a: CaNames, b: CaNames): boolean =>
  a.organization === b.organization && a.country === b.country && a.crlUrl === b.crlUrl;

/** Without an answer, names that were entered in the settings after the first start replace an example name. */
function findDesiredNames({ settings }: ServiceDeps, answers: Answers, current: CaNames): CaNames | null {
  const { authority, hostname = null } = answers;
  if (authority?.kind === 'import') return null;
  if (authority) return { ...authority, commonName: formatCaName(authority.organization) };
  const configured = toCaSettings({ ...settings, hostname: hostname ?? settings.hostname });
  const example = findExampleName(current);
  const hasConfiguredNames =
    configured.organization !== EXAMPLE_ORGANIZATION && findExampleName(configured) !== example;
  return example !== null && hasConfiguredNames ? configured : null;
}

function warnOfExampleName(names: CaNames): Finding[] {
  const example = findExampleName(names);
  if (example === null) return [];
  return example === names.crlUrl
    ? [createFinding('example-crl', example)]
    : [createFinding('example-authority', names.commonName)];
}

export async function planCa(
  deps: CaUseDeps,
  answers: Answers,
  { staysInDemo, replaceCa }: { readonly staysInDemo: boolean; readonly replaceCa: boolean },
): Promise<CaPlan> {
  const { settings } = deps;
  const current = await readCurrentCa(deps);
  const desired = findDesiredNames(deps, answers, current);
  const isAnswered = answers.authority?.kind === 'own';
  const isInPlace = desired !== null && isSameCa(desired, current);
  const kept = {
    replacement: null,
    requiresUnused: false,
    // An earlier run may have replaced the CA, and then failed to change the settings.
    updatesSettings:
      isAnswered && isInPlace && (current.isDemo || !isSameCa(toCaSettings(settings), current)),
  };
  const example = findExampleName(current);
  if (!current.mayBeNamed) {
    if (example !== null) return { ...kept, findings: [createFinding('ca-irreplaceable', example)] };
    const ignoresRequest = replaceCa && !isInPlace;
    return { ...kept, findings: ignoresRequest ? [createFinding('ca-named', current.commonName)] : [] };
  }
  if (desired === null || isInPlace)
    return { ...kept, findings: staysInDemo ? [] : warnOfExampleName(current) };

  const replaced = { replacement: desired, requiresUnused: false, updatesSettings: isAnswered };
  const warnings = staysInDemo ? [] : warnOfExampleName(desired);
  if (current.isDemo) return { ...replaced, findings: warnings };
  const use = await findCaUse(deps);
  if (use && !replaceCa) return { ...kept, findings: [use, createFinding('ca-kept', example ?? '')] };
  const consequences = use ? [use, createFinding('ca-replaced')] : [];
  return {
    ...replaced,
    requiresUnused: !replaceCa,
    findings: [...consequences, createFinding('ca-reinstall', current.commonName), ...warnings],
  };
}
