using System.ComponentModel;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Handles application locks, stored as in EOS in the attribute <c>sys.app.lock</c>:
/// <c>expires:SECONDS,type:exclusive,owner:UID:APP</c>, where <c>*</c> matches any uid or app. Until the lock expires,
/// others can neither open nor lock the file (EBUSY).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LockRules
{
    public const string Key = "sys.app.lock";

    /// <summary>Specifies who may use a locked file: the same user and app, the same user, or the same app.</summary>
    public enum Audience
    {
        Owner = 0,
        User = 1,
        App = 2,
    }

    /// <summary>A parsed application lock. A null uid or app matches any.</summary>
    public readonly record struct FileLock(long Expires, uint? Uid, string? App)
    {
        public override string ToString() =>
            string.Create(
                CultureInfo.InvariantCulture,
                $"expires:{Expires},type:exclusive,owner:{(Uid is { } uid ? uid.ToString(CultureInfo.InvariantCulture) : "*")}:{App ?? "*"}"
            );
    }

    public static Decision LockFile(DirectoryState s, LockFile c, Facts facts)
    {
        if (s.Entries.Find(c.Name) is not FileEntry file)
            return c.Refuse(Errno.NoEntry, $"no such file '{c.Name}'");
        if (c.Authorize(s, facts, EntryAction.Write, file) is { } denied)
            return c.Refuse(denied);
        var caller = c.Call.Caller;
        var text = c.Audience is { } audience
            ? new FileLock(
                (facts.Now + c.Lifetime).Seconds,
                audience == Audience.App ? null : caller.Uid,
                audience == Audience.User ? null : caller.App
            ).ToString()
            : "";
        return Decision.Accept(new FileLocked(c.StampAt(facts), c.Name, text), c.Done());
    }

    /// <summary>Returns EBUSY if an unexpired lock excludes the caller, or null.</summary>
    public static Refusal? Against(FileRecord file, uint uid, string app, Instant now) =>
        Authorization
            .Authorize(
                new(new(uid, uid) { App = app }, EntryAction.Resume, null, new FileEntry("", file)) { Now = now }
            )
            .Denial;

    public static FileLock? Parse(string text)
    {
        var parts = text.Split(',', 3);
        if (
            parts.Length != 3
            || !parts[0].StartsWith("expires:", StringComparison.Ordinal)
            || !parts[2].StartsWith("owner:", StringComparison.Ordinal)
        )
            return null;
        var owner = parts[2]["owner:".Length..].Split(':', 2);
        if (owner.Length != 2 || !Digits.TryParse(parts[0].AsSpan("expires:".Length), out long expires))
            return null;
        if (owner[0] != "*" && !Digits.TryParse(owner[0], out uint _))
            return null;
        return new FileLock(
            expires,
            owner[0] == "*" ? null : uint.Parse(owner[0], CultureInfo.InvariantCulture),
            owner[1] == "*" ? null : owner[1]
        );
    }
}
