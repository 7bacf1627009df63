using System.ComponentModel;

namespace Eos.Host;

/// <summary>The ports of a node. A port is 0 if it is not bound or the node lacks the role.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodePorts(int Remoting, int Mgm, int Fst, int Redis)
{
    /// <summary>The <c>root://</c> port for the namespace.</summary>
    public int Root { get; init; }

    /// <summary>The <c>root://</c> port for file contents.</summary>
    public int RootFst { get; init; }

    /// <summary>The WebDAV port.</summary>
    public int Dav { get; init; }

    /// <summary>The WebDAV port with TLS.</summary>
    public int SecureDav { get; init; }

    public int S3 { get; init; }

    /// <summary>The S3 port with TLS.</summary>
    public int SecureS3 { get; init; }

    /// <summary>Whether both <c>root://</c> ports also accept <c>roots://</c>.</summary>
    public bool HasRootTls { get; init; }
}
