import { clusterStories } from './cluster-stories.ts';
import { testStories } from './test-stories.ts';

testStories(clusterStories);
