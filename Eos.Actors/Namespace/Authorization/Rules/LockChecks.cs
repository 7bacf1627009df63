using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Enforces locks for all protocols, even against root. A check returns null if no lock objects.</summary>
internal static class LockChecks
{
    /// <summary>A lock on a directory blocks adding and removing entries; a deep lock also blocks writes.</summary>
    public static Verdict? CheckWebDavLocks(in AccessRequest request)
    {
        if (request.Directory is not { } directory)
            return null;
        var (locks, now) = (request.Action.Locks, request.Now.Seconds);
        var held =
            (locks & LockKinds.DavNames) != 0
                ? FindForeign(request.Caller, WriteLock.In(directory.Attributes, now))
                : null;
        if ((locks & LockKinds.DavFile) != 0 && request.File is { } file)
            held ??= FindForeign(request.Caller, DavRules.ActiveLocks(directory, file, now));
        return held is null ? null : new(AccessRule.WebdavLock, DavRules.Locked(held));
    }

    /// <summary>Checks retention and legal hold. A mirror is exempt, because its source has enforced them.</summary>
    public static Verdict? CheckObjectLock(in AccessRequest request)
    {
        if (
            (request.Action.Locks & LockKinds.ObjectLock) == 0
            || request.File is not { Attributes: { IsEmpty: false } attributes }
            || TreeRules.IsMirror(request.Caller)
        )
            return null;
        if (attributes.GetValueOrDefault(ObjectAttributes.LegalHold) == "ON")
            return new(AccessRule.ObjectLock, RetentionRules.Locked("the file is under a legal hold"));

        var second = request.ExpiryTime.Seconds;
        var pause = second == 0 ? $", and while {DeletionPause.Refusal.Text}" : "";
        return Retention.Of(attributes) is { } kept && kept.IsActiveAt(second)
            ? new(AccessRule.ObjectLock, RetentionRules.Locked($"the file is retained until {kept.End:u}{pause}"))
            : null;
    }

    /// <summary>Checks the lock of <c>touch -l</c>. A grantee does not count as the bucket's owner.</summary>
    public static Verdict? CheckApplicationLock(in AccessRequest request) =>
        (request.Action.Locks & LockKinds.Application) != 0
        && request is { Caller: var caller, File: { } file }
        && file.Attributes.TryGetValue(LockRules.Key, out var text)
        && LockRules.Parse(text) is { } held
        && held.Expires > request.Now.Seconds
        && (
            (held.Uid is { } user && user != (caller.Grant?.Grantee ?? caller.Uid))
            || (held.App is { } app && app != caller.App)
        )
            ? new(AccessRule.ApplicationLock, new Refusal(Errno.Busy, $"the file is locked by {text}"))
            : null;

    /// <summary>Returns null if the caller holds every exclusive lock and one of the shared locks, if any.</summary>
    private static WriteLock? FindForeign(Caller caller, IEnumerable<WriteLock> locks)
    {
        WriteLock? shared = null;
        var shares = false;
        foreach (var held in locks)
        {
            var isOwn = (held.Uid == caller.Uid || caller.IsRoot) && caller.LockIds.Split(' ').Contains(held.Id);
            if (!held.IsShared && !isOwn)
                return held;
            shared = held.IsShared ? held : shared;
            shares |= held.IsShared && isOwn;
        }

        return shares ? null : shared;
    }
}
