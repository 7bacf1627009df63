using System.Collections.Immutable;

namespace Eos.Api;

/// <summary>
/// Tells entries that were made private on purpose from those whose mode was merely inherited. Shares and teams get
/// access only to the latter.
/// </summary>
internal static class PrivateEntries
{
    /// <summary>The attribute that marks an inherited mode. A change of the mode removes it.</summary>
    public const string InheritedKey = "sys.mode.inherited";

    /// <summary>The warning for a request that leaves private entries in a team's directory.</summary>
    public const string TeamWarning =
        "private entries stay closed to the team; their owner opens them with 'eos share open --all PATH'";

    private const uint Read = 4,
        ReadAndWrite = 6;

    /// <summary>Checks whether others cannot read, and the group has less access than the owner.</summary>
    public static bool IsPrivate(uint mode)
    {
        var (owner, group) = ((mode >> 6) & ReadAndWrite, (mode >> 3) & ReadAndWrite);
        return (mode & Read) == 0 && ((group & Read) == 0 || (owner & ~group) != 0);
    }

    public static bool IsPrivate(uint mode, ImmutableSortedDictionary<string, string> attributes) =>
        IsPrivate(mode) && !attributes.ContainsKey(InheritedKey);

    /// <summary>Checks whether a directory outside POSIX trees marks the mode that subdirectories inherit.</summary>
    public static bool MarksChildren(ImmutableSortedDictionary<string, string> attributes) =>
        attributes.ContainsKey(InheritedKey) || attributes.ContainsKey(AttributeKeys.ShareTop);

    /// <summary>Returns the mode in which the group has the owner's permissions.</summary>
    public static uint ForTeam(uint mode) => mode | ((mode >> 3) & 0x38);
}
