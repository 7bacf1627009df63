namespace Eos.Host.Http;

/// <summary>
/// The protocols that a node serves besides remoting and its data port. An embedded node serves only those requested.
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
