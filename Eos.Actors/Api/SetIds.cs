namespace Eos.Api;

/// <summary>
/// The bits set-user-ID and set-group-ID, which mounts and `chmod g+s` set. They are stored beside the mode, whose same
/// bits tell whether a directory passes on its attributes.
/// </summary>
internal static class SetIds
{
    public const uint User = 0x800,
        Group = 0x400,
        Both = User | Group;

    /// <summary>
    /// With the bits of a `chmod`: they are all that a directory is to have. Else it keeps set-group-ID.
    /// </summary>
    public const uint Exact = 1;

    /// <summary>In the mode of a new entry, the bits that a umask has removed lie so far to the left.</summary>
    public const int UmaskShift = 16;
}
