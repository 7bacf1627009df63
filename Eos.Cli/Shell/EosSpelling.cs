using Eos.Cli.Commands;

namespace Eos.Cli.Shell;

/// <summary>
/// Spellings of EOS's command line that a standard parser does not know, put into those that it knows.
/// </summary>
internal static class EosSpelling
{
    /// <summary>
    /// `eos -h` asks for help, `eos -v` for the version, `eos root://host ls` names the MGM, `eos vid set map -sss …`
    /// has words with dashes.
    /// </summary>
    /// <param name="isScript">Whether a word that stands for a command is a file of commands.</param>
    public static IReadOnlyList<string> Translate(IReadOnlyList<string> line, Func<string, bool>? isScript = null)
    {
        var args = CommentFirst(line);
        var spelled = new List<string>(args.Count + 1);
        var command = CommandAt(args);
        for (var i = 0; i < command; i += 1 + ValuesOf(args[i]))
            spelled.AddRange(OfGlobal([.. args.Take(command).Skip(i).Take(1 + ValuesOf(args[i]))]));
        if (command == args.Count)
            return spelled;
        if (isScript?.Invoke(args[command]) == true)
            spelled.Add("source");
        spelled.AddRange(OfVerb([.. args.Skip(command)]));
        return spelled;
    }

    /// <summary>
    /// Where the command stands, behind the program's own options and their values; the number of words if there is
    /// none.
    /// </summary>
    public static int CommandAt(IReadOnlyList<string> args)
    {
        var at = 0;
        while (at < args.Count && (args[at].StartsWith('-') || IsMgm(args[at])))
            at += 1 + ValuesOf(args[at]);
        return Math.Min(at, args.Count);
    }

    private static bool IsMgm(string arg) => arg.StartsWith("root://", StringComparison.Ordinal);

    /// <summary>How many words belong to an option of the program.</summary>
    private static int ValuesOf(string option) =>
        option switch
        {
            "-r" or "--role" => 2,
            "-a" or "--app" or "--comment" or "--mgm" or "--timeout" or "--key" or "--socket" => 1,
            _ => 0,
        };

    private static string[] OfGlobal(string[] option) =>
        option[0] switch
        {
            "-h" => ["--help"],
            "-v" or "--version" => ["version", VersionCommand.InstanceIsOptional],
            var mgm when IsMgm(mgm) => ["--mgm", mgm],
            _ => option,
        };

    /// <summary>
    /// `ls /eos --comment why` is `--comment why ls /eos`. `config save` has such an option of its own.
    /// </summary>
    private static IReadOnlyList<string> CommentFirst(IReadOnlyList<string> args)
    {
        var at = args.ToList().IndexOf("--comment");
        var end = args.ToList().IndexOf("--");
        if (at <= 0 || at + 1 >= args.Count || (end >= 0 && end < at))
            return args;
        var command = CommandAt(args);
        if (command + 1 < at && args[command] == "config" && args[command + 1] == "save")
            return args;
        return [args[at], args[at + 1], .. args.Take(at), .. args.Skip(at + 2)];
    }

    /// <summary>
    /// `file tag path -12` takes a place away and has no option -1; words of `vid set` look like options and are none.
    /// </summary>
    private static IEnumerable<string> OfVerb(string[] args) =>
        args switch
        {
            ["vid", "set", ..] =>
            [
                "vid",
                "set",
                .. args[2..].Where(IsLong),
                "--",
                .. args[2..].Where(arg => !IsLong(arg)),
            ],
            ["file", "tag", ..] when !args.Contains("--") => args.SelectMany(arg =>
                IsNumber(arg) ? ["--", arg] : (string[])[arg]
            ),
            ["cp", ..] => args.Select(arg => arg.StartsWith("-d=", StringComparison.Ordinal) ? "-d" : arg),
            ["attr", "-r" or "-c" or "-rc" or "-cr", ..] => Behind(args),
            ["find" or "newfind" or "oldfind", ..] => Joined(
                [
                    .. args.Select(w =>
                        w is "-purge" or "-layoutstripes" or "-count" or "-maxdepth" or "-name" ? "-" + w : w
                    ),
                ],
                (option, value) =>
                    (option, value[0]) switch
                    {
                        ("--ctime", '+' or '-') => FindFilter.Changed,
                        ("--mtime", '+' or '-') => FindFilter.Modified,
                        ("--purge", '-') => option,
                        _ => null,
                    }
            ),
            _ => args,
        };

    private static bool IsLong(string arg) => arg.StartsWith("--", StringComparison.Ordinal);

    /// <summary>`attr -r set …` is `attr set -r …`.</summary>
    private static string[] Behind(string[] args)
    {
        var options = args.Skip(1).TakeWhile(arg => arg.StartsWith('-')).ToArray();
        var rest = args[(1 + options.Length)..];
        return rest.Length == 0 ? args : [args[0], rest[0], .. options, .. rest[1..]];
    }

    /// <summary>Options whose value may look like an option stand in one word with it.</summary>
    private static IEnumerable<string> Joined(string[] args, Func<string, string, string?> option)
    {
        for (var i = 0; i < args.Length; i++)
        {
            if (
                i + 1 < args.Length
                && args[i + 1].Length > 1
                && char.IsAsciiDigit(args[i + 1][1])
                && option(args[i], args[i + 1]) is { } name
            )
                yield return $"{name}={args[++i]}";
            else
                yield return args[i];
        }
    }

    /// <summary>Something like -12, which is no option.</summary>
    public static bool IsNumber(string arg) =>
        arg.Length > 1 && arg[0] == '-' && arg.AsSpan(1).IndexOfAnyExceptInRange('0', '9') < 0;
}
