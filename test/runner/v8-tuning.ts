/**
 * Simulated runs execute a lot of code, but most of it rarely. Making V8 wait longer before it optimizes a function saves an eighth of the
 * CPU time. The flag is gone after Node.js 20.
 */
import { setFlagsFromString } from 'node:v8';

if (Number.parseInt(process.versions.node, 10) <= 20) setFlagsFromString('--interrupt-budget=500000');
