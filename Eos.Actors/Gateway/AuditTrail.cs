using System.Collections.Immutable;
using Akka.Actor;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>One line of the audit log.</summary>
/// <param name="Operation">The name of the operation in EOS.</param>
/// <param name="Account">The name under which the client authenticated.</param>
internal sealed record AuditRecord(
    string Operation,
    string Path,
    uint Uid,
    uint Gid,
    string Account,
    string Host,
    string Protocol,
    string App
)
{
    public const string Read = "READ",
        List = "LIST";

    /// <summary>The new path of a rename, or the target of a link.</summary>
    public string Target { get; init; } = "";

    /// <summary>The requested values, such as a mode, an owner or attributes.</summary>
    public ImmutableArray<KeyValuePair<string, string>> After { get; init; } = [];

    /// <summary>Whether the path ends with an S3 key, which may resemble a reserved name.</summary>
    public bool IsOfKey { get; init; }

    public string Trace { get; init; } = "";

    public Instant At { get; init; }
}

/// <summary>Sends a gateway's successful requests to the audit log.</summary>
/// <param name="log">The audit log actor, or null if auditing is off.</param>
internal sealed class AuditTrail(IActorRef? log)
{
    private const string Publish = "PUBLISH";

    private readonly Dictionary<OpId, (AuditRecord Record, Operation? Operation)> _running = [];

    public void Begin(IRequest request, VirtualIdentity who, Operation? operation, Instant now)
    {
        if (log is not null && RecordOf(request, who) is { } record)
            _running[request.Head.Op] = (record with { At = now, Trace = $"{request.Head.Op}" }, operation);
    }

    public void End(GatewaySignals.Finished done)
    {
        if (!_running.Remove(done.Op, out var ended) || !done.IsDone)
            return;

        var (record, operation) = ended;
        if (operation is GrantOperation grant)
            operation = grant.Inner;
        if (operation is RemoveKeysOperation removal)
        {
            foreach (var key in removal.Removed)
                log!.Tell(record with { Path = record.Path + key });
            return;
        }

        record = record with
        {
            Path = operation?.RealNameOf(record.Path) ?? record.Path,
            Target = operation?.RealNameOf(record.Target) ?? record.Target,
        };
        foreach (var visible in Visible(record))
            log!.Tell(visible);
    }

    /// <summary>Hides the steps of an unfinished upload, and logs its last step as an ordinary upload.</summary>
    public static AuditRecord[] Visible(AuditRecord record) =>
        record switch
        {
            { Operation: Publish } => Upload(record),
            { IsOfKey: true } => [record],
            { Operation: "RENAME" } when IsUnfinished(record.Path) && !IsUnfinished(record.Target) => Upload(
                record with
                {
                    Path = record.Target,
                    Target = "",
                }
            ),

            _ => IsUnfinished(record.Path) ? [] : [record],
        };

    /// <summary>Returns the audit record for a request, or null if the request is not audited.</summary>
    public static AuditRecord? RecordOf(IRequest request, VirtualIdentity who)
    {
        var path = request is KeyProtocol.IKeyRequest { At: var at }
            ? $"{at.Bucket}/{at.Key}"
            : (request as IPathRequest)?.Path ?? "";
        var account = (who.IsRoleOfUser ? who.Principal ?? who : who).Name;
        var isTree = request is RemoveTree or IOwnershipRequest { Recursive: true };
        return request switch
        {
            OpenWrite { Intent.IsTrial: true } or Rename { IsTrial: true } or RemoveTree { IsTrial: true } => null,
            KeyProtocol.IKeyRequest { At.Upload.Length: > 0 } => null,
            MakeDirectory => Of("MKDIR"),
            RemoveDirectory or RemoveTree => Of("RMDIR"),
            RemoveFile or KeyProtocol.RemoveKeys => Of("DELETE"),
            Rename rename => Of("RENAME") with { Path = rename.From, Target = rename.To },
            RenameWithLink rename => Of("RENAME") with { Path = rename.Path, Target = rename.Target },
            MakeLink link => Of("SYMLINK") with { Path = link.Path, Target = link.Target },
            MountProtocol.MakeHardLink link => Of("CREATE", ("link", link.To)),
            TouchFile touch => Of(touch.Truncate ? "TRUNCATE" : "CREATE"),
            OpenWrite => Of("CREATE"),
            OpenUpdate => Of("UPDATE"),
            OpenRead => Of(AuditRecord.Read),
            KeyProtocol.FindKey { Opens: true } => Of(AuditRecord.Read),
            KeyProtocol.ChangeKey { Change.Action: KeyAction.Publish or KeyAction.ReplaceMetadata } => Of(Publish),
            KeyProtocol.ChangeKey { Change: { Action: KeyAction.Remove, Version: var version } } => Of(
                "DELETE",
                version.Length > 0 ? [("version", version)] : []
            ),
            KeyProtocol.ChangeKey { Change: { Action: KeyAction.Describe, Attributes: var set } } => Of(
                set.ContainsKey(ObjectAttributes.Grants) ? "SET_ACL" : "SET_XATTR",
                [.. set.Select(pair => (pair.Key, pair.Value))]
            ),
            Administer { Noun: "recycle", Verb: "restore" } command => OfCommand("RESTORE", command),
            Administer { Noun: "recycle" or "file", Verb: "purge" } command => OfCommand("PURGE", command),
            Administer { Noun: "snapshot", Verb: "apply" or "replace" } command => OfCommand("RESTORE", command),
            Administer { Noun: "backup", Verb: "stage" } command => OfCommand("RESTORE", command),
            Administer { Noun: "file", Verb: "grab" } command => OfCommand("RESTORE", command),
            Administer { Noun: "share", Verb: "add" or "open" or "resume" } command => OfCommand("SHARE", command),
            Administer { Noun: "share", Verb: "rm" or "close" or "leave" } command => OfCommand("UNSHARE", command),
            List { After.Length: 0 } => Of(AuditRecord.List),
            ChangeMode change => Of("CHMOD", ("mode", Convert.ToString(change.Mode, 8))),
            ChangeOwner change => Of("CHOWN", ("user", change.User), ("group", change.Group)),
            EditAcl edit => Of("SET_ACL", ("acl", edit.Edit)),
            ChangeAttributes { Removed.Length: > 0 } change => Of("RM_XATTR", (change.Removed, "")),
            ChangeAttributes change => Of("SET_XATTR", [.. change.Set.Select(pair => (pair.Key, pair.Value))]),
            WorkflowProtocol.FileClosed closed => Written(SignedCapability.Peek(closed.Capability), closed.File),
            _ => null,
        };

        AuditRecord OfCommand(string operation, Administer command) =>
            Of(
                operation,
                [
                    ("command", string.Join(' ', [command.Noun, command.Verb, .. command.Arguments])),
                    .. command.Options.Select(pair => (pair.Key, pair.Key == "password" ? "" : pair.Value)),
                ]
            ) with
            {
                Path = command.Arguments.FirstOrDefault() ?? "",
            };

        AuditRecord Of(string operation, params (string Key, string Value)[] after) =>
            new(operation, path, who.Uid, who.Gid, account, who.Host, who.Protocol, who.App)
            {
                IsOfKey = request is KeyProtocol.IKeyRequest,
                After =
                [
                    .. after
                        .Concat(isTree ? [("recursive", "true")] : [])
                        .Select(p => KeyValuePair.Create(p.Item1, p.Item2)),
                ],
            };
    }

    private static bool IsUnfinished(string path) => EosPath.Parse(path).Path?.Role.IsUnfinished() == true;

    private static AuditRecord[] Upload(AuditRecord record) =>
        [record with { Operation = "CREATE" }, record with { Operation = "WRITE" }];

    private static AuditRecord? Written(Capability? opened, FileId file) =>
        opened is { Operation: CapabilityOperation.Write, Client: { } client, Grant: var grant }
            ? new("WRITE", opened.Path, grant.Uid, grant.Gid, client.Name, client.Host, client.Protocol, client.App)
            {
                After = [new("fxid", file.ToString())],
            }
            : null;
}
