using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// The set-user-ID and set-group-ID bits, set by mounts and <c>chmod g+s</c>. They are stored separately because the
/// same bits of the mode control whether a directory's attributes are inherited.
/// </summary>
internal static class SetIds
{
    public const uint User = Modes.SetUserId,
        Group = Modes.SetGroupId,
        Both = User | Group;

    /// <summary>A <c>chmod</c> flag to set exactly these bits. Without it, a directory keeps set-group-ID.</summary>
    public const uint Exact = 1;

    /// <summary>A <c>chmod</c> flag for a change that is not meant to make the entry private.</summary>
    public const uint StaysOpen = 2;

    /// <summary>A <c>chmod</c> flag for a copied mode, which leaves the mark of a private file as it is.</summary>
    public const uint KeepsMark = 4;

    /// <summary>The left shift at which a new entry's mode carries the bits that the umask removed.</summary>
    public const int UmaskShift = 16;
}
