namespace Eos.Program;

/// <summary>Lets connection options precede <c>mount</c> and <c>umount</c>, as they do other commands.</summary>
internal static class MountArguments
{
    public static readonly string[] ConnectionOptions = ["--mgm", "--socket", "--key", "--timeout"];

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
