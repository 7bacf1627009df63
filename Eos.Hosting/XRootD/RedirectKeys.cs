namespace Eos.Host.XRootD;

/// <summary>
/// What the port for names puts behind the address that it sends a client to, beside the capability. The client brings
/// it there, and back when it is refused.
/// </summary>
internal static class RedirectKeys
{
    /// <summary>Host and port for names, as this client reaches them.</summary>
    public const string Manager = "mgm.at";

    /// <summary>The filesystem that the client is sent to.</summary>
    public const string Filesystem = "mgm.fs";

    /// <summary>Filesystems that have refused it before, by comma.</summary>
    public const string Refused = "mgm.refused";

    /// <summary>Which of <see cref="OpenOptions.FirstOnly"/> a writer has given.</summary>
    public const string Purpose = "mgm.for";

    /// <summary>The file of an upload that begins again. It may have been stored: then it is replaced.</summary>
    public const string File = "mgm.file";

    /// <summary>The version that a reader has opened; see <see cref="PinnedReads"/>.</summary>
    public const string Version = "mgm.version";

    /// <summary>Names the answer that waits for a reader whose version is pinned.</summary>
    public const string Hop = "mgm.hop";

    /// <summary>The reader has no byte yet: any version will do.</summary>
    public const string FirstOpen = "mgm.first";

    /// <summary>XRootD's own: hosts that the client has tried. They have no ports, and say nothing of disks.</summary>
    public const string Tried = "tried";
}
