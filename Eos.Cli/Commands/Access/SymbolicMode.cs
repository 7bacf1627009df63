using System.Text.RegularExpressions;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>Evaluates modes such as <c>g+rwX,o-rwx</c>, as POSIX <c>chmod</c> does with a umask of 0.</summary>
internal static partial class SymbolicMode
{
    public static bool IsValid(string text) => text.Split(',').All(Clause().IsMatch);

    /// <summary>Checks that a change would take nothing from the group and others, even if they could read.</summary>
    public static bool KeepsOthers(string text, uint mode)
    {
        var open = mode | Modes.GroupAndOthersRead;
        return (open & ~Apply(text, open, isDirectory: false) & ~MaskOf('u')) == 0;
    }

    /// <summary>Returns the changed mode. Bits other than the permissions and the sticky bit are kept.</summary>
    public static uint Apply(string text, uint mode, bool isDirectory)
    {
        foreach (var clause in text.Split(',').Select(one => Clause().Match(one)))
        {
            var classes = clause.Groups["who"].Value is { Length: > 0 } who ? who : "a";
            var mask = classes.Aggregate(0u, (all, one) => all | MaskOf(one));
            foreach (var action in clause.Groups["action"].Captures.Select(capture => capture.Value))
            {
                var bits = mask & action[1..].Aggregate(0u, (all, one) => all | BitsOf(one, mode, isDirectory));
                mode = action[0] switch
                {
                    '+' => mode | bits,
                    '-' => mode & ~bits,
                    _ => (mode & ~mask) | bits,
                };
            }
        }
        return mode;
    }

    private static uint MaskOf(char who) =>
        who switch
        {
            'u' => Modes.OwnerBits,
            'g' => Modes.GroupBits,
            'o' => Modes.OthersBits | Modes.Sticky,
            _ => Modes.Permissions | Modes.Sticky,
        };

    private static uint BitsOf(char letter, uint mode, bool isDirectory) =>
        letter switch
        {
            'r' => Modes.AllRead,
            'w' => Modes.AllWrite,
            'x' => Modes.AllExecute,
            'X' => isDirectory || (mode & Modes.AllExecute) != 0 ? Modes.AllExecute : 0,
            't' => Modes.Sticky,
            'u' => ((mode >> 6) & 7) * Modes.AllExecute,
            'g' => ((mode >> 3) & 7) * Modes.AllExecute,
            _ => (mode & 7) * Modes.AllExecute,
        };

    [GeneratedRegex(@"^(?<who>[ugoa]*)(?<action>[-+=]([ugo]|[rwxXt]*))+\z")]
    private static partial Regex Clause();
}
