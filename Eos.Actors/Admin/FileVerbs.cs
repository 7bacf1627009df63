using System.Globalization;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Admin.AdminVerdict;

namespace Eos.Admin;

/// <summary>Implements the commands for a file's versions and locks. The file's directory checks permissions.</summary>
internal static class FileVerbs
{
    private const int DefaultLockSeconds = 86_400;

    public static readonly AdminVerb[] All =
    [
        new("file", "purge", AdminRight.Everybody, Purge),
        new("file", "grab", AdminRight.Everybody, f =>
            Run(facts => new GrabVersionOperation(f.Request, f.Word(0), f.Word(1), f.Who, facts))
        ),
        new("file", "lock", AdminRight.Everybody, Lock),
        new("file", "unlock", AdminRight.Everybody, f =>
            Run(facts => new LockOperation(f.Request, f.Word(0), null, TimeSpan.Zero, f.Who, facts))
        ),
    ];

    private static AdminVerdict Purge(AdminFacts f)
    {
        var number = f.Word(1).Length == 0 ? "-1" : f.Word(1);
        if (
            !int.TryParse(number, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var keep)
            || keep < -1
        )
            return Refuse(
                Errno.Invalid,
                $"'{number}' is not a valid number of versions; 0 removes all, and -1 uses the directory's setting"
            );
        return Run(facts => new PurgeFileOperation(f.Request, f.Word(0), keep < 0 ? null : keep, f.Who, facts));
    }

    private static AdminVerdict Lock(AdminFacts f)
    {
        var life = f.Word(1);
        var wanted = f.Word(2);
        if (!Digits.TryParse(life.Length == 0 ? $"{DefaultLockSeconds}" : life, out uint seconds))
            return Refuse(Errno.Invalid, $"'{life}' is not a valid lifetime in seconds");
        LockRules.Audience? audience = wanted switch
        {
            "" => LockRules.Audience.Owner,
            "user" => LockRules.Audience.User,
            "app" => LockRules.Audience.App,
            _ => null,
        };
        return audience is { } whom
            ? Run(facts => new LockOperation(f.Request, f.Word(0), whom, TimeSpan.FromSeconds(seconds), f.Who, facts))
            : Refuse(Errno.Invalid, $"'{wanted}' is not a valid audience; use user or app");
    }
}
