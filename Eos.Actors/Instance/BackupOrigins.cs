using Eos.Kernel;

namespace Eos.Instance;

/// <summary>
/// The metadata stores whose accounts this instance has taken from a backup. Only their files, and its own, can be
/// restored: in another instance, the same uid means another user. Pure.
/// </summary>
internal static class BackupOrigins
{
    /// <summary>Maps a store's id to the highest uid or gid that it had assigned.</summary>
    public const string Section = InstanceState.AccountPrefix + "backup-origin";

    /// <summary>The value while the accounts are being restored.</summary>
    public const string Incomplete = "incomplete";

    public static bool Any(InstanceState state) => !state.Section(Section).IsEmpty;

    /// <summary>Returns null unless the store's accounts have been restored completely.</summary>
    public static uint? HighestIdOf(InstanceState state, string store) => Digits.Parse<uint>(state[Section, store]);
}
