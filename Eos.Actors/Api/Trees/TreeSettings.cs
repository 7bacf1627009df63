using System.Globalization;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>Who may change a tree. Stored by name.</summary>
internal enum TreeState
{
    Writable,

    /// <summary>Nobody.</summary>
    Demoted,

    /// <summary>Only its mirror.</summary>
    Following,
}

/// <summary>A tree as the configuration has it, under the id of its top.</summary>
internal sealed record TreeSettings(TreeState State)
{
    /// <summary>No `config` command shows or replaces it.</summary>
    public const string Section = "account-tree";

    public const int MaxTrees = 1000;

    /// <summary>All its directories are marked.</summary>
    public bool IsReady { get; init; }

    /// <summary>It exists for the notifications of a bucket only, and renames may cross its border.</summary>
    public bool IsOpen { get; init; }

    /// <summary>Its marks and rows are being removed.</summary>
    public bool IsEnding { get; init; }

    /// <summary>It grows with each failover.</summary>
    public ulong Term { get; init; }

    /// <summary>Tells its cursors from those of an earlier tree with the same top.</summary>
    public ulong Number { get; init; }

    /// <summary>Renames and hard links do not cross its border.</summary>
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
        };
    }

    public override string ToString() =>
        $"{State} {Term} {Number}{(IsReady ? " ready" : "")}{(IsOpen ? " open" : "")}{(IsEnding ? " ending" : "")}";
}
