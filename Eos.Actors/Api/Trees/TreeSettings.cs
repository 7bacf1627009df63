using System.Globalization;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>Specifies who may change a tree. The values are stored by name.</summary>
internal enum TreeState
{
    Writable,

    /// <summary>The tree is read-only for everyone.</summary>
    Demoted,

    /// <summary>Only the tree's mirror may change it.</summary>
    Following,
}

/// <summary>The settings of a tree, stored in the configuration under the id of its root directory.</summary>
internal sealed record TreeSettings(TreeState State)
{
    /// <summary>The configuration section for trees. No <c>config</c> command shows or replaces it.</summary>
    public const string Section = "account-tree";

    public const int MaxTrees = 1000;

    /// <summary>Whether all directories of the tree have been marked as members.</summary>
    public bool IsReady { get; init; }

    /// <summary>Whether the tree exists only for a bucket's events, so renames may cross its boundary.</summary>
    public bool IsOpen { get; init; }

    /// <summary>Whether the tree's directory marks and feed rows are being removed.</summary>
    public bool IsEnding { get; init; }

    /// <summary>Whether the tree exists for snapshots and its feed has had no reader, so it keeps no changes.</summary>
    public bool IsUnread { get; init; }

    /// <summary>The tree's term, which increases with each failover.</summary>
    public ulong Term { get; init; }

    /// <summary>An id that distinguishes the tree's cursors from those of an earlier tree at the same root.</summary>
    public ulong Number { get; init; }

    /// <summary>The Unix time until which listeners keep an open tree, or 0 if there are none.</summary>
    public long WatchedUntil { get; init; }

    /// <summary>Whether renames and hard links across the tree's boundary are rejected.</summary>
    public bool IsClosed => IsReady && !IsOpen && !IsEnding;

    public static string KeyOf(DirectoryId tree) => tree.Value.ToString(CultureInfo.InvariantCulture);

    public static DirectoryId IdOf(string key) => new(ulong.Parse(key, CultureInfo.InvariantCulture));

    public static TreeSettings Parse(string text)
    {
        var fields = text.Split(' ');
        return new(Enum.Parse<TreeState>(fields[0]))
        {
            Term = ulong.Parse(fields[1], CultureInfo.InvariantCulture),
            Number = ulong.Parse(fields[2], CultureInfo.InvariantCulture),
            IsReady = fields.Contains("ready"),
            IsOpen = fields.Contains("open"),
            IsEnding = fields.Contains("ending"),
            IsUnread = fields.Contains("unread"),
            WatchedUntil = fields is [.., "watched", var end] ? long.Parse(end, CultureInfo.InvariantCulture) : 0,
        };
    }

    public override string ToString() =>
        $"{State} {Term} {Number}{(IsReady ? " ready" : "")}{(IsOpen ? " open" : "")}{(IsEnding ? " ending" : "")}"
        + (IsUnread ? " unread" : "")
        + (WatchedUntil > 0 ? $" watched {WatchedUntil}" : "");
}
