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

    /// <summary>The file of an upload that begins anew. It may have been stored: then it is replaced.</summary>
    public const string File = "mgm.file";

    /// <summary>XRootD's own: hosts that the client has tried. They have no ports, and say nothing of disks.</summary>
    public const string Tried = "tried";
}
