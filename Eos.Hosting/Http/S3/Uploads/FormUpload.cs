using System.Text;
using System.Xml.Linq;
using Eos.Api;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Net.Http.Headers;

namespace Eos.Host.Http;

/// <summary>Handles PostObject, a browser form upload. The fields act as headers, and the file is last.</summary>
internal static class FormUpload
{
    /// <summary>The max total size of the field names and values before the file.</summary>
    private const int MaxFieldBytes = 64 << 10;

    private const int BufferSize = 16 << 10;

    private static readonly string[] ActiveTypeEndings = ["html", "xml", "xsl", "script", "*", "unknown"];

    public static async Task RunAsync(S3Call unsigned, AccessKeys keys)
    {
        unsigned.RequireTls();
        var bucket = unsigned.Bucket;
        var (fields, file, fileName) = await ReadFieldsAsync(unsigned);
        var key = fields.GetValueOrDefault("key", "").Replace("${filename}", fileName, StringComparison.Ordinal);
        if (key.Length == 0)
            throw S3Error.Argument("the form has no key");
        (fields["key"], fields["bucket"]) = (key, bucket.Name);
        var call = unsigned with { Signer = await CheckSignatureAsync(unsigned, fields, keys) };
        call.Dependencies.KeyUses.Add(call.Signer, call.Http);
        var (least, max) = call.Signer is null
            ? (0, long.MaxValue)
            : FormPolicy.Check(fields["policy"], fields, call.Now);

        UnsupportedRequests.CheckHeaders(fields, call.Dependencies.RequiresEncryption());
        if (PassiveTypeOf(file.ContentType) is { } type)
            fields.TryAdd("content-type", type);
        if (fields.TryGetValue("acl", out var canned))
            fields["x-amz-acl"] = canned;
        if (fields.TryGetValue("tagging", out var tags))
            fields["x-amz-tagging"] = TagList.Of(
                S3Schema.Check(S3Xml.Parse(tags, "Tagging")).Element("TagSet"),
                TagList.MaxPerObject
            );
        call = call.For(new S3Action("PutObject", key) { Headers = fields });
        ServerSideEncryption.Check(call, fields);
        await call.RequireEntryAsync();
        var target = NewObject.Of(call, key);
        await using var body = new Payload(
            new FormFile(file.Body),
            PayloadOptions.Of(fields) with
            {
                MinBytes = least,
                MaxBytes = max,
            }
        );
        var attributes = ObjectHeaders.Read(call, NotificationRule.Post, fields);
        var stored = await target.StoreAsync(body, attributes);
        target.SetResponseHeaders(stored);
        await AnswerAsync(call, fields, stored);
    }

    /// <summary>
    /// Returns the content type of the form's file, or null if it is invalid or lets a browser run scripts. The policy
    /// covers only fields, so such a type needs the field <c>Content-Type</c>.
    /// </summary>
    public static string? PassiveTypeOf(string? text) =>
        MediaTypeHeaderValue.TryParse(text, out var type)
        && ObjectAttributes.IsHeaderValue(text!)
        && !text!.Contains(',', StringComparison.Ordinal)
        && !type.Type.Equals("multipart", StringComparison.OrdinalIgnoreCase)
        && !Array.Exists(ActiveTypeEndings, end => type.MediaType.EndsWith(end, StringComparison.OrdinalIgnoreCase))
            ? text
            : null;

    private static S3Error FieldsTooLarge() =>
        new(400, "MaxPostPreDataLengthExceeded", $"the fields have more than {MaxFieldBytes} bytes");

    private static S3Error Malformed(string why) => new(400, "MalformedPOSTRequest", why);

    private static async Task<(Dictionary<string, string> Fields, MultipartSection File, string Name)> ReadFieldsAsync(
        S3Call call
    )
    {
        if (
            !MediaTypeHeaderValue.TryParse(call.Request.Header("content-type"), out var type)
            || type.Boundary.Length is 0 or > 128
        )
            throw new S3Error(412, "PreconditionFailed", "a POST to a bucket must be multipart/form-data");
        var reader = new MultipartReader(
            HeaderUtilities.RemoveQuotes(type.Boundary).ToString(),
            call.Http.Request.Body,
            BufferSize
        );
        var fields = new Dictionary<string, string>();
        try
        {
            for (var room = MaxFieldBytes; await reader.ReadNextSectionAsync(call.Cancel) is { } section; )
            {
                var head = section.GetContentDispositionHeader();
                var name = HeaderUtilities.RemoveQuotes(head?.Name ?? "").ToString().ToLowerInvariant();
                if (name == "file")
                    return (
                        fields,
                        section,
                        HeaderUtilities.RemoveQuotes(head!.FileName).ToString().Split('/', '\\')[^1]
                    );
                room -= name.Length + 1;
                if (room < 0)
                    throw FieldsTooLarge();
                var value = await BufferedBody.ReadAsync(call.Http, section.Body, room, () =>
                    Task.FromResult(call.UidOrNobody)
                );
                room -= value.Length;
                if (!fields.TryAdd(name, Encoding.UTF8.GetString(value)))
                    throw S3Error.Argument($"the form field '{name}' occurs twice");
            }
        }
        catch (EosException tooLarge) when (tooLarge.Why == Errno.FileTooLarge)
        {
            throw FieldsTooLarge();
        }
        catch (Exception bad) when (bad is IOException or InvalidDataException)
        {
            throw Malformed(ErrorText.Of(bad));
        }

        throw S3Error.Argument("the form has no file");
    }

    /// <summary>Verifies the form's signature. Returns null if the form is not signed.</summary>
    private static async Task<Signer?> CheckSignatureAsync(
        S3Call call,
        Dictionary<string, string> fields,
        AccessKeys keys
    )
    {
        if (fields.TryGetValue("x-amz-credential", out var credential))
        {
            if (
                Field("x-amz-algorithm") != SignatureV4.Algorithm
                || Signer.ParseTime(Field("x-amz-date")) is not { } time
            )
                throw S3Error.Argument("x-amz-algorithm or x-amz-date is not valid");
            var signature = SignatureV4.Create(credential, time, Field("x-amz-signature"));
            var key = await keys.FindAsync(call.Http, signature.KeyId, fields);
            return Checked(key, signature.Value, SignatureV4.Sign(signature.KeyOf(key.Secret), Field("policy")));
        }

        if (!fields.ContainsKey("policy") && !fields.ContainsKey("awsaccesskeyid"))
            return null;
        var (id, given, policy) = (Field("awsaccesskeyid"), Field("signature"), Field("policy"));
        var older = await keys.FindAsync(call.Http, id, fields);
        return Checked(older, given, SignatureV2.Sign(older.Secret, policy));

        string Field(string name) =>
            fields.GetValueOrDefault(name) ?? throw S3Error.Argument($"the form has no {name}");

        static Signer Checked(AccessKey key, string given, string right) =>
            Signer.AreEqual(given, right) ? new(key, null) : throw S3Error.Mismatch();
    }

    private static Task AnswerAsync(S3Call call, Dictionary<string, string> fields, FileRecord file)
    {
        var (request, tag) = (call.Http.Request, ObjectHeaders.QuotedTag(file));
        var place =
            $"{request.Scheme}://{request.Host}{call.Request.RawPath.TrimEnd('/')}/{HttpUrl.Escape(fields["key"])}";
        call.SetHeader("ETag", tag);
        call.SetHeader("Location", ObjectHeaders.Encode(place));
        var redirect = fields.GetValueOrDefault("success_action_redirect") ?? fields.GetValueOrDefault("redirect");
        if (Uri.TryCreate(redirect, UriKind.Absolute, out var next) && next.Scheme is "http" or "https")
        {
            KeyValuePair<string, string?>[] said =
            [
                new("bucket", fields["bucket"]),
                new("key", fields["key"]),
                new("etag", tag),
            ];
            call.SetHeader("Location", ObjectHeaders.Encode(QueryHelpers.AddQueryString(next.AbsoluteUri, said)));
            call.Response.StatusCode = StatusCodes.Status303SeeOther;
            return Task.CompletedTask;
        }

        call.Response.StatusCode = fields.GetValueOrDefault("success_action_status") switch
        {
            "200" => StatusCodes.Status200OK,
            "201" => StatusCodes.Status201Created,
            _ => StatusCodes.Status204NoContent,
        };
        return call.Response.StatusCode == StatusCodes.Status201Created
            ? call.AnswerAsync(
                "PostResponse",
                new XElement("Location", place),
                new XElement("Bucket", fields["bucket"]),
                new XElement("Key", fields["key"]),
                new XElement("ETag", tag)
            )
            : Task.CompletedTask;
    }

    /// <summary>Wraps the form's file section and reports a truncated form as a client error.</summary>
    private sealed class FormFile(Stream section) : ForwardStream
    {
        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            try
            {
                return await section.ReadAsync(buffer, cancellationToken);
            }
            catch (Exception bad) when (bad is IOException or InvalidDataException)
            {
                throw Malformed(ErrorText.Of(bad));
            }
        }
    }
}
