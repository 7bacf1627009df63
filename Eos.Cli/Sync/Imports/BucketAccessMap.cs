using System.Text.Json;
using System.Text.Json.Nodes;
using Amazon.S3.Model;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Translates the policy and the ACLs of a bucket so that they give nobody more than at the source.</summary>
/// <param name="widens">Whether public grants are kept.</param>
internal sealed class BucketAccessMap(OwnerMap owners, bool widens)
{
    private const string ResourcePrefix = "arn:aws:s3:::",
        UserPrefix = "arn:aws:iam:::user/";

    /// <summary>The parts of a statement that name users in a way that the map cannot translate.</summary>
    private static readonly string[] Untranslatable = ["${", "aws:username", "aws:userid"];

    /// <summary>Whether a denial is lost or unknown, so that no grant may be kept.</summary>
    public bool IsClosed { get; set; }

    /// <summary>Whether the source applies a bucket's policy only to anonymous requests, as MinIO does.</summary>
    public bool IsForAnonymous { get; set; }

    /// <summary>Returns the policy for the copy, or an empty string for none. Must precede the ACLs.</summary>
    public string MapPolicy(string json, string from, string to, Action<Omission> drop)
    {
        var kept = new List<JsonObject>();
        try
        {
            foreach (var (index, node) in ItemsOf(JsonNode.Parse(json)?["Statement"]).Index())
            {
                var statement = node.DeepClone().AsObject();
                var name = $"statement {index + 1} of the policy";
                if (UserStatements.IsSid($"{statement["Sid"]}"))
                    statement["Sid"] = $"Source{statement["Sid"]}";
                if (MapStatement(statement, from, Drop))
                    kept.Add(Rename(IsForAnonymous ? LimitToAnonymous(statement) : statement, from, to));

                void Drop(string kind, string what) =>
                    drop(
                        new(
                            kind,
                            $"{name}: dropped {what}{(kind == Omissions.Denials ? "; the bucket stays private" : "")}"
                        )
                    );
            }
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException or ArgumentException)
        {
            IsClosed = true;
            kept.Clear();
            drop(new(Omissions.Denials, "dropped the policy, which is not valid; the bucket stays private"));
        }

        kept.RemoveAll(statement => IsClosed && Allows(statement));
        return kept.Count == 0 ? "" : PolicyOf(kept);
    }

    /// <summary>Returns the grants as Eos stores them, or an empty string if only the owner has any.</summary>
    /// <param name="sourceOwner">The id of the bucket's owner at the source.</param>
    public string MapGrants(List<S3Grant> grants, string sourceOwner, uint owner, Action<Omission> drop)
    {
        var kept = new List<string>();
        foreach (var grant in OthersOf(grants, sourceOwner))
        {
            var (who, right) = (grant.Grantee, GrantRules.RightOf(grant.Permission?.Value));
            var name = who.CanonicalUser ?? who.EmailAddress ?? who.URI ?? "";
            var group = who.URI?.Split('/')[^1] is (GrantRules.Everybody or GrantRules.Users) and var all ? all : null;
            var grantee = group ?? $"{owners.FindUser(name)}";
            if (group is not null && !widens)
                drop(new(Omissions.PublicGrants, $"dropped {right} for {group}; use --widen to copy it"));
            else if (grantee.Length == 0 || right is null || IsClosed)
                drop(new(Omissions.Grants, $"dropped {grant.Permission} for '{name}'"));
            else
                kept.Add($"{grantee}:{right}");
        }

        return kept.Count == 0 ? "" : string.Join(',', kept.Prepend($"{owner}:{S3Right.FULL_CONTROL}").Distinct());
    }

    public static List<S3Grant> OthersOf(List<S3Grant>? grants, string owner) =>
        (grants ?? []).FindAll(grant => grant.Grantee is { } who && who.CanonicalUser != owner);

    private static bool Allows(JsonObject statement) => $"{statement["Effect"]}" == "Allow";

    public static IEnumerable<JsonNode> ItemsOf(JsonNode? node) =>
        (node is JsonArray items ? items : (IEnumerable<JsonNode?>)[node]).OfType<JsonNode>();

    public static string PolicyOf(IEnumerable<JsonObject> statements) =>
        new JsonObject
        {
            ["Version"] = "2012-10-17",
            ["Statement"] = new JsonArray([.. statements.Select(statement => statement.DeepClone())]),
        }.ToJsonString();

    private static JsonArray ArrayOf(IEnumerable<string> texts) => new([.. texts.Select(text => (JsonNode)text)]);

    /// <summary>An Allow needs the limit too, because the denials no longer keep other users from it.</summary>
    private static JsonObject LimitToAnonymous(JsonObject statement)
    {
        var conditions = statement["Condition"] ??= new JsonObject();
        var absent = conditions["Null"] ??= new JsonObject();
        absent["aws:userid"] = "true";
        return statement;
    }

    private static JsonObject Rename(JsonObject statement, string from, string to)
    {
        var field = statement.ContainsKey("Resource") ? "Resource" : "NotResource";
        statement[field] = ArrayOf(
            ItemsOf(statement[field])
                .Select(node => $"{node}")
                .Select(arn =>
                    arn.Split('/')[0] == ResourcePrefix + from
                        ? ResourcePrefix + to + arn[(ResourcePrefix + from).Length..]
                        : arn
                )
        );
        return statement;
    }

    /// <summary>Replaces the principals of a statement. Returns false if nothing of it can be kept.</summary>
    private bool MapStatement(JsonObject statement, string bucket, Action<string, string> drop)
    {
        var field = statement.ContainsKey("NotPrincipal") ? "NotPrincipal" : "Principal";
        var names = statement[field] is JsonObject kinds
            ? kinds.SelectMany(kind => ItemsOf(kind.Value))
            : ItemsOf(statement[field]);
        var mapped = new List<string>();
        foreach (var name in names.Select(node => $"{node}").Where(name => name == "*" || !IsForAnonymous))
        {
            var user = name.StartsWith(UserPrefix, StringComparison.Ordinal) ? name[UserPrefix.Length..] : name;
            if (name == "*" && Allows(statement) && !widens)
                drop(Omissions.PublicGrants, "the access of everybody; use --widen to copy it");
            else if (name == "*")
                mapped.Add(name);
            else if ((owners.FindUser(name) ?? owners.FindUser(user)) is { } uid)
                mapped.Add($"{uid}");
            else
                Lose($"the principal '{name}'");
        }

        if (mapped.Count == 0)
            return false;
        statement[field] = new JsonObject { ["AWS"] = ArrayOf(mapped) };
        var text = PolicyOf([statement]);
        try
        {
            if (Untranslatable.Any(part => text.Contains(part, StringComparison.OrdinalIgnoreCase)))
                throw new EosException(Errno.Invalid, "it depends on the names of users");
            PolicyParser.Parse(text, bucket);
            return true;
        }
        catch (EosException unsupported)
        {
            Lose($"all of it, because {unsupported.Message}");
            return false;
        }

        void Lose(string what)
        {
            IsClosed |= !Allows(statement);
            drop(Allows(statement) ? Omissions.Grants : Omissions.Denials, what);
        }
    }
}
