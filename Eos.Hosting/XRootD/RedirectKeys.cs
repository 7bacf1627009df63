namespace Eos.Host.XRootD;

/// <summary>
/// The query keys that the namespace port adds to a redirect, besides the capability. The client sends them to the data
/// port, and back to the namespace port if it is rejected there.
/// </summary>
internal static class RedirectKeys
{
    /// <summary>The host and port at which the client reaches the namespace port.</summary>
    public const string Manager = "mgm.at";

    /// <summary>The filesystem to which the client is redirected.</summary>
    public const string Filesystem = "mgm.fs";

    /// <summary>A comma-separated list of the filesystems that have already rejected the client.</summary>
    public const string Refused = "mgm.refused";

    /// <summary>The <see cref="OpenOptions.FirstOnly"/> flags of a writer's original open.</summary>
    public const string OriginalOptions = "mgm.for";

    /// <summary>The file id of a restarted upload. If that file was already stored, it is replaced.</summary>
    public const string File = "mgm.file";

    /// <summary>The version that a reader has opened; see <see cref="PinnedReads"/>.</summary>
    public const string Version = "mgm.version";

    /// <summary>The generation of that version, which lets the reader continue after appends.</summary>
    public const string Generation = "mgm.generation";

    /// <summary>The id of the cached gateway response for a reader whose version is pinned.</summary>
    public const string PinnedResponse = "mgm.hop";

    /// <summary>Indicates that the reader has not read any data yet, so any version is acceptable.</summary>
    public const string FirstOpen = "mgm.first";

    /// <summary>XRootD's list of hosts that the client has tried. It identifies neither ports nor disks.</summary>
    public const string Tried = "tried";
}
