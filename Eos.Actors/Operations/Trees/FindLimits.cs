using System.ComponentModel;
using Eos.Identity;

namespace Eos.Operations;

/// <summary>
/// The max results of one <c>find</c>, from <c>access set limit N rate:user|group:NAME:FindFiles|FindDirs</c> or else
/// the gateway's settings. 0 means no limit.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct FindLimits(ulong Files, ulong Directories)
{
    private const string FilesCounter = "FindFiles",
        DirectoriesCounter = "FindDirs";

    public static readonly FindLimits None = new(0, 0);

    /// <summary>
    /// Returns a caller's limits; administrators and sudoers have none. A user rule takes precedence over a group rule,
    /// and both over wildcard rules.
    /// </summary>
    public static FindLimits Find(AccessBook book, VirtualIdentity who, UserBook users, GatewaySettings settings)
    {
        return who.Caller.IsPrivileged
            ? None
            : new FindLimits(
                Limit(FilesCounter) ?? settings.FindFiles,
                Limit(DirectoriesCounter) ?? settings.FindDirectories
            );

        ulong? Limit(string counter) =>
            new[] { $"user:{users.User(who.Uid)}", $"group:{users.Group(who.Gid)}", "user:*", "group:*" }
                .Select(subject =>
                    book.Limits.TryGetValue($"rate:{subject}:{counter}", out var max) ? max : (ulong?)null
                )
                .FirstOrDefault(max => max is not null);
    }

    /// <summary>Checks whether the given counts exceed the limits.</summary>
    public bool AreOver(ulong files, ulong directories) =>
        (Files > 0 && files > Files) || (Directories > 0 && directories > Directories);
}
