/** Path of the program `holdall` for this machine. */
export const program: string;

export interface Options {
  /** Buckets to create, as `NAME` or `NAME:public`. */
  buckets?: readonly string[];
  /** Further options of `holdall serve`. */
  args?: readonly string[];
  /** Further environment variables. */
  env?: Record<string, string>;
  /** Milliseconds to wait until the server is ready. The default is 60,000. */
  timeout?: number;
}

export interface Server {
  endpoint: string;
  accessKey: string;
  secretKey: string;
  region: string;
  adminEndpoint: string;
  console: string | null;
  directory: string;
  pid: number;
  /** The argument of `new S3Client(...)` for this server. */
  clientConfig: {
    endpoint: string;
    region: string;
    credentials: { accessKeyId: string; secretAccessKey: string };
    forcePathStyle: boolean;
    useAccelerateEndpoint: boolean;
    useDualstackEndpoint: boolean;
    useFipsEndpoint: boolean;
  };
  /** The variables that connect the SDKs of AWS and aws-cli to this server. */
  environment: Record<string, string>;
  /** Sets these variables in this process, and removes the token and the profile of a real account. They stay so after the stop. */
  patchEnvironment(): void;
  /** Returns the end of what the server has logged: by default, warnings and errors. */
  log(): string;
  /** Stops the server, and waits until its data is deleted. The end of this process does the same. */
  stop(): Promise<void>;
}

/** Starts an empty server on free ports. If it does not become ready, the error contains its log. */
export function start(options?: Options): Promise<Server>;
