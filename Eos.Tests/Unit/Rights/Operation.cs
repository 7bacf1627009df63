using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Rights;

/// <summary>One row of the permission table: a request and the callers that are allowed to run it.</summary>
/// <param name="Command">The command line. D is a directory, F a file in D, T another directory.</param>
/// <param name="Ask">Creates a sample request in a <see cref="RightsWorld"/>.</param>
public sealed record Operation(string Command, Func<RightsWorld, Head, IRequest> Ask)
{
    /// <summary>
    /// The ACL flags that suffice on the directory or on the entry's parent, or null if no ACL grants the operation.
    /// </summary>
    public string? RequiredFlags { get; init; }

    /// <summary>The ACL flags required on the destination directory; empty if there is no destination.</summary>
    public string DestinationFlags { get; init; } = "";

    /// <summary>Whether the operation is allowed for the owner of all entries, who has mode rwx.</summary>
    public bool Owner { get; init; } = true;

    /// <summary>Whether the operation is allowed for users with uid 3 or gid 4.</summary>
    public bool Admin { get; init; }

    public bool Sudoer { get; init; }

    /// <summary>Whether the operation is allowed with a token for the directories.</summary>
    public bool Token { get; init; } = true;

    /// <summary>Whether the operation is allowed with a token that was issued with <c>--tree</c>.</summary>
    public bool Tree { get; init; } = true;

    /// <summary>Whether the operation is allowed for everyone.</summary>
    public bool IsOpen { get; init; }

    /// <summary>The error returned to callers without permission.</summary>
    public Errno Refused { get; init; } = Errno.NotPermitted;

    /// <summary>An alternative error for callers with partial permissions or no traversal permission.</summary>
    public Errno? AlternativeError { get; init; }

    /// <summary>Whether the mode bits allow the operation for members of the directory's group.</summary>
    public bool Group => IsOpen || (RequiredFlags is { } here && (here + DestinationFlags).All("rwx".Contains));

    public static Operation RootOnly(string command, Func<RightsWorld, Head, IRequest> ask) =>
        new(command, ask)
        {
            Owner = false,
            Token = false,
            Tree = false,
        };

    public static Operation Open(string command, Func<RightsWorld, Head, IRequest> ask) =>
        new(command, ask)
        {
            IsOpen = true,
            Admin = true,
            Sudoer = true,
        };

    /// <summary>The cells that follow the command in its row of the Markdown table.</summary>
    public string Cells =>
        string.Join(
            " | ",
            IsOpen ? "all"
                : RequiredFlags is null ? "-"
                : RequiredFlags.Length == 0 ? ""
                : $"`{RequiredFlags}`",
            DestinationFlags.Length == 0 ? "" : $"`{DestinationFlags}`",
            Mark(Owner),
            Mark(Group),
            Mark(Admin),
            Mark(Sudoer),
            Mark(Token),
            Mark(Tree),
            IsOpen ? "" : $"{Name(Refused)}{(AlternativeError is { } also ? $", {Name(also)}" : "")}"
        );

    private static string Name(Errno errno) =>
        errno switch
        {
            Errno.NotPermitted => "EPERM",
            Errno.AccessDenied => "EACCES",
            _ => "EBUSY",
        };

    private static string Mark(bool may) => may ? "yes" : "no";
}
