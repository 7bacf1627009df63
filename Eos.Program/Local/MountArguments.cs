namespace Eos.Program;

/// <summary>Lets connection options precede <c>mount</c> and <c>umount</c>, as they do other commands.</summary>
internal static class MountArguments
{
    public static readonly string[] ConnectionOptions = ["--mgm", "--socket", "--key", "--timeout"];

    /// <summary>Returns the connection options of a command, without the arguments of a program that it runs.</summary>
    public static IEnumerable<string> ConnectionOptionsIn(string[] args) =>
        args.TakeWhile(arg => arg != "--")
            .Where(
                (arg, i) =>
                    ConnectionOptions.Contains(arg.Split('=')[0]) || (i > 0 && ConnectionOptions.Contains(args[i - 1]))
            );

    /// <summary>Moves the options behind <c>mount</c>, and drops them for <c>umount</c>, which needs none.</summary>
    public static string[] WithCommandFirst(string[] args)
    {
        var at = 0;
        while (at < args.Length && ConnectionOptions.Contains(args[at].Split('=')[0]))
            at += args[at].Contains('=') ? 1 : 2;
        return args[Math.Min(at, args.Length)..] switch
        {
            ["mount", .. var rest] => ["mount", .. args[..at], .. rest],
            ["umount", ..] => args[at..],
            _ => args,
        };
    }
}
