/** Walks through a parsed JSON file of a run, and classifies each of its parts. */
import { isYamlMapping } from '../../config/schema-keys.ts';
import { classifyField, isKnownField, isMapField, type FieldClass, type FieldPosition } from './public-fields.ts';

export interface DocumentMapper {
  /** Also receives the keys of maps. */
  mapString(text: string, fieldClass: FieldClass): string;
  mapUnknownField(name: string, value: unknown): readonly [string, unknown];
}

export function mapDocument(document: unknown, mapper: DocumentMapper): unknown {
  const mapKey = (key: string, map: string): string => {
    const isVmidOrKernelSeries = /^\d{1,9}(\.\d{1,3})?$/.test(key);
    return isVmidOrKernelSeries ? key : mapper.mapString(key, map === 'versions' ? 'package' : 'private');
  };
  const mapValue = (value: unknown, position: FieldPosition, isListItem = false): unknown => {
    if (typeof value === 'string') return value === '' ? value : mapper.mapString(value, classifyField(position));
    if (Array.isArray(value)) return value.map((item) => mapValue(item, position, true));
    if (!isYamlMapping(value)) return value;
    const parent = position.field;
    const isQueryResult = typeof value['known'] === 'boolean';
    const isMap = isMapField(parent) && !isListItem && !isQueryResult;
    const mapEntry = ([field, item]: readonly [string, unknown]): readonly [string, unknown] => {
      if (isMap) return [mapKey(field, parent), mapValue(item, { parent, field: '*' })];
      if (!isKnownField(field)) return mapper.mapUnknownField(field, item);
      if (field === 'node' && value['type'] === 'run.began') return [field, mapValue(item, { parent, field: 'ownNode' })];
      return [field, mapValue(item, isQueryResult && field === 'value' ? position : { parent, field })];
    };
    return Object.fromEntries(Object.entries(value).map(mapEntry));
  };
  return mapValue(document, { parent: '', field: '' });
}

/** Lists the strings of any JSON value. */
export function listStrings(value: unknown): readonly string[] {
  if (typeof value === 'string') return [value];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(listStrings) : [];
}
