using System.ComponentModel;

namespace Eos.Host;

/// <summary>Ports of a node; 0: not bound, or no such role.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodePorts(int Remoting, int Mgm, int Fst, int Redis)
{
    /// <summary>Names by `root://`.</summary>
    public int Root { get; init; }

    /// <summary>Contents of files by `root://`.</summary>
    public int RootFst { get; init; }

    /// <summary>WebDAV.</summary>
    public int Dav { get; init; }

    /// <summary>WebDAV with TLS.</summary>
    public int SecureDav { get; init; }

    public int S3 { get; init; }

    /// <summary>S3 with TLS.</summary>
    public int SecureS3 { get; init; }

    /// <summary>Both also take `roots://`.</summary>
    public bool HasRootTls { get; init; }
}
