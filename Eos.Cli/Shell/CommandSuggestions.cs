using System.CommandLine;

namespace Eos.Cli.Shell;

/// <summary>Finds the commands that a mistyped name may stand for.</summary>
internal static class CommandSuggestions
{
    /// <summary>The length from which a name may have two mistakes instead of one.</summary>
    private const int LongName = 6;

    private const int MaxSuggestions = 3;

    /// <summary>The commands that the <c>eos</c> program runs itself, which are not in the command tree.</summary>
    private static readonly string[] Local = ["mount", "umount", "server", "up", "down", "status", "demo", "restore"];

    /// <summary>Returns the most similar subcommands, or none if the name is correct or unlike all.</summary>
    public static string[] For(string typed, Command parent)
    {
        var allowed = typed.Length < LongName ? 1 : 2;
        var nearest = parent
            .Subcommands.Where(command => !command.Hidden)
            .Select(command => command.Name)
            .Concat(parent.Parents.Any() ? [] : Local)
            .Where(name => Math.Abs(name.Length - typed.Length) <= allowed)
            .GroupBy(name => Distance(typed.ToLowerInvariant(), name))
            .MinBy(names => names.Key);
        return nearest is not null && nearest.Key <= allowed && !nearest.Contains(typed)
            ? [.. nearest.Take(MaxSuggestions)]
            : [];
    }

    /// <summary>Counts the characters to insert, delete, replace, or swap with a neighbor.</summary>
    private static int Distance(string typed, string name)
    {
        var costs = new int[typed.Length + 1, name.Length + 1];
        for (var i = 0; i <= typed.Length; i++)
        for (var j = 0; j <= name.Length; j++)
            costs[i, j] = i == 0 || j == 0 ? i + j : CostAt(i, j);
        return costs[typed.Length, name.Length];

        int CostAt(int i, int j)
        {
            var replaced = costs[i - 1, j - 1] + (typed[i - 1] == name[j - 1] ? 0 : 1);
            var cost = Math.Min(replaced, Math.Min(costs[i - 1, j], costs[i, j - 1]) + 1);
            var isSwap = i > 1 && j > 1 && typed[i - 1] == name[j - 2] && typed[i - 2] == name[j - 1];
            return isSwap ? Math.Min(cost, costs[i - 2, j - 2] + 1) : cost;
        }
    }
}
