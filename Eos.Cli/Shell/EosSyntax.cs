using Eos.Cli.Commands;

namespace Eos.Cli.Shell;

/// <summary>Translates the nonstandard command-line syntax of CERN's EOS into syntax that the parser accepts.</summary>
internal static class EosSyntax
{
    /// <summary>
    /// Translates forms such as <c>eos -h</c> (help), <c>eos -v</c> (version), <c>eos root://host ls</c> (MGM address)
    /// and <c>eos vid set map -sss …</c> (arguments with dashes).
    /// </summary>
    /// <param name="isScript">Checks whether the argument in the command position names a script file.</param>
    public static IReadOnlyList<string> Translate(IReadOnlyList<string> line, Func<string, bool>? isScript = null)
    {
        var args = MoveCommentFirst(line);
        var spelled = new List<string>(args.Count + 1);
        var command = IndexOfCommand(args);
        for (var i = 0; i < command; i += 1 + ValueCount(args[i]))
            spelled.AddRange(TranslateGlobalOption([.. args.Take(command).Skip(i).Take(1 + ValueCount(args[i]))]));
        if (command == args.Count)
            return spelled;
        if (isScript?.Invoke(args[command]) == true)
            spelled.Add("source");
        spelled.AddRange(TranslateCommand([.. args.Skip(command)]));
        return spelled;
    }

    /// <summary>
    /// Returns the index of the command after the global options and their values, or the argument count if there is no
    /// command.
    /// </summary>
    public static int IndexOfCommand(IReadOnlyList<string> args)
    {
        var at = 0;
        while (at < args.Count && (args[at].StartsWith('-') || IsMgm(args[at])))
            at += 1 + ValueCount(args[at]);
        return Math.Min(at, args.Count);
    }

    private static bool IsMgm(string arg) => arg.StartsWith("root://", StringComparison.Ordinal);

    /// <summary>Returns the number of values that a global option takes.</summary>
    private static int ValueCount(string option) =>
        option switch
        {
            "-r" or "--role" => 2,
            "-a" or "--app" or "--comment" or "--mgm" or "--timeout" or "--key" or "--socket" => 1,
            _ => 0,
        };

    private static string[] TranslateGlobalOption(string[] option) =>
        option[0] switch
        {
            "-h" => ["--help"],
            "-v" or "--version" => ["version", VersionCommand.InstanceIsOptional],
            var mgm when IsMgm(mgm) => ["--mgm", mgm],
            _ => option,
        };

    /// <summary>Moves <c>--comment TEXT</c> before the command, unless it belongs to <c>config save</c>.</summary>
    private static IReadOnlyList<string> MoveCommentFirst(IReadOnlyList<string> args)
    {
        var at = args.ToList().IndexOf("--comment");
        var end = args.ToList().IndexOf("--");
        if (at <= 0 || at + 1 >= args.Count || (end >= 0 && end < at))
            return args;
        var command = IndexOfCommand(args);
        if (command + 1 < at && args[command] == "config" && args[command + 1] == "save")
            return args;
        return [args[at], args[at + 1], .. args.Take(at), .. args.Skip(at + 2)];
    }

    /// <summary>
    /// Translates command arguments that look like options, as in <c>file tag path -12</c> (remove a location) and
    /// <c>vid set</c>.
    /// </summary>
    private static IEnumerable<string> TranslateCommand(string[] args) =>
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
            ["attr", "-r" or "-c" or "-rc" or "-cr", ..] => MoveOptionsAfterVerb(args),
            ["find" or "newfind" or "oldfind", ..] => JoinOptionValues(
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

    /// <summary>Rewrites <c>attr -r set …</c> as <c>attr set -r …</c>.</summary>
    private static string[] MoveOptionsAfterVerb(string[] args)
    {
        var options = args.Skip(1).TakeWhile(arg => arg.StartsWith('-')).ToArray();
        var rest = args[(1 + options.Length)..];
        return rest.Length == 0 ? args : [args[0], rest[0], .. options, .. rest[1..]];
    }

    /// <summary>Joins an option and its value into one argument if the value looks like an option.</summary>
    private static IEnumerable<string> JoinOptionValues(string[] args, Func<string, string, string?> option)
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

    /// <summary>Checks whether an argument is a negative number, such as -12, rather than an option.</summary>
    public static bool IsNumber(string arg) =>
        arg.Length > 1 && arg[0] == '-' && arg.AsSpan(1).IndexOfAnyExceptInRange('0', '9') < 0;
}
