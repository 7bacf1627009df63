using System.Text.RegularExpressions;

namespace Eos.Cli.Commands;

/// <summary>Evaluates modes such as <c>g+rwX,o-rwx</c>, as POSIX <c>chmod</c> does with a umask of 0.</summary>
internal static partial class SymbolicMode
{
    private const uint AllExecute = 0x49, // 0111
        GroupAndOthersRead = 0x24, // 0044
        Sticky = 0x200; // 01000

    public static bool IsValid(string text) => text.Split(',').All(Clause().IsMatch);

    /// <summary>Checks that a change would take nothing from the group and others, even if they could read.</summary>
    public static bool KeepsOthers(string text, uint mode)
    {
        var open = mode | GroupAndOthersRead;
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
            'u' => 0x1c0,
            'g' => 0x38,
            'o' => 0x7 | Sticky,
            _ => 0x1ff | Sticky,
        };

    private static uint BitsOf(char letter, uint mode, bool isDirectory) =>
        letter switch
        {
            'r' => AllExecute << 2,
            'w' => AllExecute << 1,
            'x' => AllExecute,
            'X' => isDirectory || (mode & AllExecute) != 0 ? AllExecute : 0,
            't' => Sticky,
            'u' => ((mode >> 6) & 7) * AllExecute,
            'g' => ((mode >> 3) & 7) * AllExecute,
            _ => (mode & 7) * AllExecute,
        };

    [GeneratedRegex(@"^(?<who>[ugoa]*)(?<action>[-+=]([ugo]|[rwxXt]*))+\z")]
    private static partial Regex Clause();
}
