using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Amazon.S3;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Configures an S3 client from the AWS variables and profile. It never asks a metadata service.</summary>
internal static class S3Profile
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public static ExactKeyS3Client Connect(string url, string? endpoint)
    {
        endpoint ??= Variable("AWS_ENDPOINT_URL_S3") ?? Variable("AWS_ENDPOINT_URL");
        if (!Uri.TryCreate(endpoint, UriKind.Absolute, out var parsed) || parsed.Scheme is not ("http" or "https"))
            throw new EosException(
                Errno.Invalid,
                $"{url}: specify --endpoint or AWS_ENDPOINT_URL, such as https://s3.example.org"
            );

        try
        {
            return CreateClient(endpoint);
        }
        catch (AmazonClientException invalid)
        {
            throw new EosException(
                Errno.Invalid,
                $"{url}: check the AWS profile and variables, whose values take no quotes: {invalid.Message}"
            );
        }
        catch (InvalidDataException)
        {
            // The SDK's message quotes the line, which may have a secret.
            throw new EosException(
                Errno.Invalid,
                $"{url}: a line of the AWS config or credentials file is neither [SECTION] nor NAME = VALUE"
            );
        }
    }

    private static ExactKeyS3Client CreateClient(string endpoint)
    {
        var name = Variable("AWS_PROFILE");
        var file = new SharedCredentialsFile(Variable("AWS_SHARED_CREDENTIALS_FILE"));
        var profile = file.TryGetProfile(name ?? "default", out var found) ? found : null;
        var region = Variable("AWS_REGION")
            ?? Variable("AWS_DEFAULT_REGION")
            ?? NullIfEmpty(profile?.Region?.SystemName)
            ?? "us-east-1";
        return CreateClient(endpoint, region, FindCredentials(name, profile?.Options), Timeout);
    }

    /// <param name="timeout">How long the server may be silent in each attempt of a request.</param>
    internal static ExactKeyS3Client CreateClient(
        string endpoint,
        string region,
        AWSCredentials credentials,
        TimeSpan timeout,
        S3HttpClientFactory? factory = null
    )
    {
        var config = new AmazonS3Config
        {
            ServiceURL = endpoint,
            AuthenticationRegion = region,
            ForcePathStyle = true,
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
            Timeout = timeout,
            HttpClientFactory = factory ?? new S3HttpClientFactory(timeout),
        };
        var client = new ExactKeyS3Client(credentials, config);
        client.BeforeRequestEvent += ResponseHeaders.RequestChecksum;
        return client;
    }

    private static string? Variable(string name) => NullIfEmpty(Environment.GetEnvironmentVariable(name));

    private static string? NullIfEmpty(string? text) => string.IsNullOrWhiteSpace(text) ? null : text;

    private static AWSCredentials FindCredentials(string? name, CredentialProfileOptions? profile)
    {
        if ((Variable("AWS_ACCESS_KEY_ID"), Variable("AWS_SECRET_ACCESS_KEY")) is ({ } id, { } secret))
            return KeyOf(id, secret, Variable("AWS_SESSION_TOKEN"));
        var needsService = (profile?.RoleArn ?? profile?.SsoSession ?? profile?.SsoStartUrl) is not null;
        return profile switch
        {
            { AccessKey: { } key, SecretKey: { } hidden } => KeyOf(key, hidden, profile.Token),
            { CredentialProcess: { } command } => new ProcessAWSCredentials(command),
            _ when name is null && !needsService => new AnonymousAWSCredentials(),
            _ => throw new EosException(
                Errno.AccessDenied,
                $"the profile '{name ?? "default"}' has no access key or credential_process; for other profiles, use 'aws configure export-credentials'"
            ),
        };

        static AWSCredentials KeyOf(string id, string secret, string? token) =>
            token is null ? new BasicAWSCredentials(id, secret) : new SessionAWSCredentials(id, secret, token);
    }
}
