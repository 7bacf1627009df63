namespace Eos.Host.Http;

/// <summary>
/// The ports that a node opens besides remoting and its data port. An embedded node opens those it is asked to.
/// </summary>
[Flags]
internal enum NodeProtocols
{
    None = 0,
    Http = 1,
    WebDav = 2,
    S3 = 4,
    Root = 8,
    Redis = 16,
    All = Http | WebDav | S3 | Root | Redis,
}
