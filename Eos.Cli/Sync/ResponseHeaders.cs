using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;
using Amazon.Runtime;
using Amazon.S3.Model;

namespace Eos.Cli.Sync;

/// <summary>
/// Gives access to the headers of an S3 response as the server sent them. The SDK reformats some values, leaves out
/// empty ones, and reads UTF-8 as Latin-1.
/// </summary>
internal static class ResponseHeaders
{
    private static readonly AsyncLocal<StrongBox<Dictionary<string, string>>?> Captured = new();

    /// <summary>Runs a request, and returns its response with the headers by their lowercase names.</summary>
    public static async Task<(T Response, Dictionary<string, string> Headers)> CaptureAsync<T>(Func<Task<T>> request)
    {
        var headers = Captured.Value = new([]);
        return (await request(), headers.Value!);
    }

    /// <summary>Passes the headers of a response to the request that is capturing them, if there is one.</summary>
    public static void Record(HttpResponseMessage response)
    {
        Captured
            .Value
            ?.Value = response
                .Headers.NonValidated.Concat(response.Content.Headers.NonValidated)
                .ToDictionary(one => one.Key.ToLowerInvariant(), one => Decode(string.Join(',', one.Value)));
    }

    /// <summary>Asks for an object's stored checksum. The SDK's own option would also verify the download.</summary>
    public static void RequestChecksum(object sender, RequestEventArgs sent)
    {
        if (sent is WebServiceRequestEventArgs { Request: GetObjectRequest or GetObjectMetadataRequest } request)
            request.Headers["x-amz-checksum-mode"] = "ENABLED";
    }

    /// <summary>Reads a value as UTF-8 if it is valid as such, and else as Latin-1.</summary>
    public static string Decode(string latin1)
    {
        var bytes = Encoding.Latin1.GetBytes(latin1);
        return Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : latin1;
    }
}
