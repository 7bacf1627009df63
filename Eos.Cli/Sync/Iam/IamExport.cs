using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>The contents of the zip file that <c>mc admin cluster iam export</c> writes.</summary>
/// <param name="UserPolicies">The names of the policies that are attached to each user.</param>
/// <param name="ExternalUsers">The users of LDAP or OpenID Connect to whom policies are attached.</param>
internal sealed record IamExport(
    Dictionary<string, JsonObject> Policies,
    Dictionary<string, IamExport.User> Users,
    Dictionary<string, IamExport.Group> Groups,
    Dictionary<string, IamExport.ServiceAccount> ServiceAccounts,
    Dictionary<string, IamExport.Mapping> UserPolicies,
    Dictionary<string, IamExport.Mapping> GroupPolicies,
    Dictionary<string, IamExport.Mapping> ExternalUsers
)
{
    private const string Folder = "iam-assets/";

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <exception cref="EosException">The file cannot be read, or is not a complete export.</exception>
    public static IamExport Read(string file)
    {
        try
        {
            using var zip = ZipFile.OpenRead(file);
            return new(
                Read<JsonObject>(zip, "policies.json"),
                Read<User>(zip, "users.json"),
                Read<Group>(zip, "groups.json"),
                Read<ServiceAccount>(zip, "svcaccts.json"),
                Read<Mapping>(zip, "user_mappings.json"),
                Read<Mapping>(zip, "group_mappings.json"),
                zip.GetEntry($"{Folder}stsuser_mappings.json") is null
                    ? []
                    : Read<Mapping>(zip, "stsuser_mappings.json")
            );
        }
        catch (InvalidDataException invalid)
        {
            throw new EosException(
                Errno.Invalid,
                $"{file}: is not a complete result of 'mc admin cluster iam export': {ErrorText.Of(invalid)}"
            );
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw Failure.FromLocal(file, problem);
        }
    }

    /// <summary>Returns the names of the groups of which a user is a member.</summary>
    public IEnumerable<string> GroupsOf(string user) =>
        Groups.Where(group => group.Value.Members?.Contains(user) == true).Select(group => group.Key);

    /// <summary>Returns the names of the existing policies that are attached to a user or its groups.</summary>
    public IEnumerable<string> PoliciesOf(string user) =>
        GroupsOf(user)
            .Select(group => GroupPolicies.GetValueOrDefault(group))
            .Append(UserPolicies.GetValueOrDefault(user))
            .SelectMany(mapping => mapping?.Policy.Split(',', StringSplitOptions.TrimEntries) ?? [])
            .Where(Policies.ContainsKey)
            .Distinct()
            .Order(StringComparer.Ordinal);

    private static Dictionary<string, T> Read<T>(ZipArchive zip, string name)
        where T : class
    {
        using var stream = (zip.GetEntry(Folder + name) ?? throw new InvalidDataException($"it lacks {name}")).Open();
        try
        {
            var entries = JsonSerializer.Deserialize<Dictionary<string, T>>(stream, Json);
            return entries?.Values.All(entry => entry is not null) == true ? entries : throw new JsonException();
        }
        catch (JsonException)
        {
            // The parser's message can quote a secret.
            throw new InvalidDataException($"{name} is not valid");
        }
    }

    internal sealed record User(string SecretKey, string Status);

    internal sealed record Group(string Status, string[]? Members = null);

    /// <param name="Policy">The names of policies, separated by commas.</param>
    internal sealed record Mapping(string Policy);

    /// <param name="Expiration">The expiry time, which for an account without one is not after 1970.</param>
    internal sealed record ServiceAccount(
        string Parent,
        string SecretKey,
        string Status,
        JsonObject? Claims = null,
        JsonObject? SessionPolicy = null,
        DateTimeOffset? Expiration = null
    );
}
