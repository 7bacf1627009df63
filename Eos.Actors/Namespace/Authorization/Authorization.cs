using Eos.Api;
using Eos.Identity;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Namespace;

/// <summary>
/// Decides who may use an entry, without side effects. The rules apply in the order of this file, and only this folder
/// calls them. The first three steps run once per request and determine the identity that acts. The gateway and the
/// directories then call <c>Authorize</c> for each entry that the request touches.
/// </summary>
internal static class Authorization
{
    /// <summary>The error for a change in a snapshot.</summary>
    public static Kernel.Refusal SnapshotError => TreeSnapshotAccessRules.ReadOnlyError;

    /// <summary>The error for an entry that fails <see cref="MayCarryOff"/>.</summary>
    public static Kernel.Refusal MoveOutError =>
        new(
            Kernel.Errno.NotPermitted,
            "you cannot read it, so you cannot move it out of its team or share; ask its owner to open or move it"
        );

    /// <summary>Applies allow lists, bans, stalls and rate limits. Returns null if the request is admitted.</summary>
    public static AccessVerdict? Admit(AccessBook book, AccessQuestion question) =>
        AdmissionRules.Check(book, question);

    /// <summary>Restricts a request to the activities of a macaroon or OAuth2 token. Returns null to deny it.</summary>
    /// <param name="map">Applies the instance's path mappings.</param>
    public static (IRequest Request, VirtualIdentity Who)? Restrict(
        IRequest request,
        VirtualIdentity who,
        Func<string, string> map
    ) => ScopeRules.Narrow(request, who, map);

    /// <summary>Applies the policy of a key or session to an S3 request.</summary>
    /// <returns>A message that names the rule that rejects the request, or null if the policy allows it.</returns>
    public static string? FindCredentialDenial(
        CredentialPolicy limit,
        PolicyCaller caller,
        string bucket,
        PolicyRequest request
    ) => CredentialPolicyRules.FindDenial(limit, caller, bucket, request);

    /// <summary>Checks whether the policy of a key or session lets ListBuckets show a bucket.</summary>
    public static bool ShowsBucket(CredentialPolicy limit, PolicyCaller caller, string bucket, PolicyRequest listing) =>
        CredentialPolicyRules.ShowsBucket(limit, caller, bucket, listing);

    /// <summary>Checks whether a token's paths let it read a file, or list a directory.</summary>
    public static bool Covers(TokenScope scope, string path, bool isFile) =>
        isFile ? scope.HasFile(path) : scope.HasDirectory(path);

    /// <summary>
    /// Applies a bucket's policy and grants to an S3 request. Unless it is denied, the request runs with the returned
    /// grant, or with the caller's own permissions if there is none.
    /// </summary>
    /// <param name="found">The object whose grants and tags apply, or null if it was not looked up.</param>
    public static (Verdict Verdict, S3Grant? Grant) FindGrant(
        PolicyCaller caller,
        GrantQuery query,
        DirectoryRecord bucket,
        KeyProtocol.KeyFound? found
    ) => BucketAccessRules.FindGrant(caller, query, bucket, found);

    /// <summary>Applies a bucket's public access block to a new attribute of the bucket or an object.</summary>
    /// <returns>Null if the value may be set.</returns>
    public static Kernel.Refusal? CheckPublicAccess(DirectoryRecord bucket, string key, string value) =>
        BucketAccessRules.CheckPublicAccess(bucket, key, value);

    /// <summary>
    /// Decides on one action. The first denial wins; if there is none, the verdict names the rule that gave the
    /// permission. A directory does not know its path, so the first three rules apply only at the gateway.
    /// </summary>
    public static Verdict Authorize(in AccessRequest request)
    {
        var verdict = PathRules.CheckPublicLevel(request)
            ?? PathRules.CheckCredentialScope(request)
            ?? BucketAccessRules.CheckDenyStatements(request)
            ?? BucketAccessRules.CheckGrant(request)
            ?? TreeSnapshotAccessRules.Check(request)
            ?? ShareRules.CheckLimit(request)
            ?? StagedUploadRules.Check(request)
            ?? CheckPermission(request);
        if (!verdict.IsAllowed)
            return verdict;

        return LockChecks.CheckWebDavLocks(request)
            ?? LockChecks.CheckObjectLock(request)
            ?? LockChecks.CheckApplicationLock(request)
            ?? verdict;
    }

    /// <summary>Decides on an action that does not depend on the time. Any lock would count as unexpired.</summary>
    public static Verdict Authorize(Caller caller, EntryAction action, DirectoryRecord directory, FileRecord? file) =>
        Authorize(new(caller, action, directory, file is null ? null : new FileEntry("", file)));

    /// <summary>Decides on an action in the directory that handles a command. Returns null if it is allowed.</summary>
    public static Kernel.Refusal? Authorize(
        this DirectoryProtocol.ICommand c,
        DirectoryState s,
        Facts facts,
        EntryAction action,
        DirectoryEntry? entry = null
    ) =>
        Authorize(new(c.Call.Caller, action, s.Self!, entry) { Now = facts.Now, ExpiryTime = facts.ExpiryTime }).Denial;

    /// <summary>Returns the rights that a file's permissions give the caller on its versions.</summary>
    /// <param name="file">The current file, or null if it was removed and the directory's permissions apply.</param>
    public static VersionAccess ForVersions(
        Caller caller,
        DirectoryRecord directory,
        ChildEntry versions,
        FileEntry? file
    ) =>
        ShareRules.ForVersions(
            PermissionRules.ForVersions(caller, directory, versions, file),
            new(caller, EntryAction.Delete, directory, file)
        );

    /// <summary>Checks whether the caller has a share in a directory, and could not write there without it.</summary>
    public static bool IsRecipient(Caller caller, DirectoryRecord directory) =>
        caller.ShareIn(directory.Id) is { } scope
        && (scope.IsExclusive || !PermissionRules.Check(new(caller, EntryAction.Create, directory, null)).IsAllowed);

    /// <summary>Checks whether a move out of a team or share may take an entry along.</summary>
    /// <param name="file">The file, or null for the directory itself.</param>
    public static bool MayCarryOff(Caller caller, DirectoryRecord directory, FileEntry? file) =>
        file is { File.IsLink: true }
        || (caller is { Token: null, IsLent: false } && caller.Uid == (file?.File.Owner ?? directory.Owner).Uid)
        || Authorize(new(caller, file is null ? EntryAction.List : EntryAction.Inspect, directory, file)).IsAllowed;

    /// <summary>A share counts only where the caller's own permissions are not enough.</summary>
    private static Verdict CheckPermission(in AccessRequest request) =>
        PermissionRules.Check(request) is var own && own.IsAllowed
            ? own
            : ShareRules.Check(request) ?? ShareRules.Explain(own, request);
}
