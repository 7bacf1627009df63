using System.ComponentModel;
using System.Net.Mail;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Xml;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.Data.Sqlite;

namespace Eos.Kernel;

/// <summary>Words the exceptions of .NET and of libraries for users, in the style of Eos's own errors.</summary>
internal static class ErrorText
{
    private const string InternalPrefix = "internal error (";
    private const string TimedOut = "the operation timed out";

    /// <summary>.NET reports why it rejected a certificate only as an identifier within the message.</summary>
    private static readonly (string Marker, string Text)[] CertificateErrors =
    [
        ("NameMismatch", "the certificate was issued for another host name"),
        ("NotTimeValid", "the certificate has expired or is not valid yet"),
        ("Revoked", "the certificate has been revoked"),
        ("UntrustedRoot", "the certificate was not issued by a trusted authority"),
        ("PartialChain", "the certificate was not issued by a trusted authority"),
        ("ChainErrors", "the certificate was not issued by a trusted authority"),
        ("ValidationCallback", "the certificate is not trusted: it has changed, has expired or is for another host"),
    ];

    /// <summary>Puts a path before a message, unless the message already starts with it.</summary>
    public static string WithPath(string path, string message) =>
        message.StartsWith($"{path}:", StringComparison.Ordinal)
        || message.StartsWith($"{path} ", StringComparison.Ordinal)
            ? message
            : $"{path}: {message}";

    /// <summary>Returns the reason for a failure. Messages that Eos wrote itself are returned unchanged.</summary>
    /// <param name="knownPath">A path that the caller's message already names, and that is not repeated.</param>
    public static string Of(Exception error, string? knownPath = null) =>
        error switch
        {
            SocketException { SocketErrorCode: SocketError.Success } => "the connection was closed",
            SocketException socket => new SocketException((int)socket.SocketErrorCode).Message,
            // A WebSocketException has the thread's last errno as its native code, which is unrelated and often 0.
            Win32Exception system and not WebSocketException when !IsFromEos(error) => Marshal.GetPInvokeErrorMessage(
                system.NativeErrorCode
            ),
            NullReferenceException or IndexOutOfRangeException or InvalidCastException => InternalError(error),
            AskTimeoutException => TimedOut,
            _ when IsFromEos(error) => error.Message,
            AuthenticationException => OfTls(error),
            HttpRequestException
            or WebSocketException
            or SmtpException
            or AggregateException when error.InnerException is { } cause => Of(cause, knownPath),
            IOException or CryptographicException when error.InnerException is IOException or SocketException => Of(
                error.InnerException,
                knownPath
            ),
            IOException when error.Source == "System.Net.Security" => "the TLS connection was closed or broken",
            _ => OfFile(error, knownPath) ?? OfHttp(error) ?? OfContent(error) ?? OfOther(error, knownPath),
        };

    /// <summary>Checks whether <see cref="Of"/> gives no reason, so that the caller should log the exception.</summary>
    public static bool IsInternal(Exception error) => Of(error).StartsWith(InternalPrefix, StringComparison.Ordinal);

    /// <summary>Returns the reason why the HOCON parser rejected a text, without quoting any of its values.</summary>
    public static string OfHocon(Exception error)
    {
        if (error.Message.Split("Unresolved substitution:") is [_, var name])
            return $"the substitution '{name.Trim()}' is neither an environment variable nor a key in the file";

        return error.Message.Contains("escape code", StringComparison.Ordinal)
            ? @"a quoted value has an invalid escape sequence; write a backslash as \\"
            : "the syntax is not valid; a value with any of : = # $ ! ? @ * & + needs double quotes";
    }

    /// <summary>Eos also throws the exception types of .NET, so the type does not tell who wrote the text.</summary>
    private static bool IsFromEos(Exception error) =>
        error.GetType().Namespace?.Split('.')[0] == "Eos" || error.Source?.Split('.', '-')[0] is null or "Eos" or "eos";

    private static string InternalError(Exception error) => $"{InternalPrefix}{error.GetType().Name})";

    private static string OfOther(Exception error, string? knownPath) =>
        error switch
        {
            SqliteException sqlite => SqliteErrors.Describe(sqlite.SqliteExtendedErrorCode) ?? InternalError(error),
            TimeoutException or OperationCanceledException { InnerException: TimeoutException } => TimedOut,
            OperationCanceledException => "the operation timed out or was canceled",
            ConfigurationException => error.Message, // Only Akka's text names the akka.* key that is wrong.
            _ when WasNotThrownByAuthor(error) => error.Message,
            { InnerException: { } cause } => Of(cause, knownPath),
            SmtpException smtp => $"the mail server answered with status {(int)smtp.StatusCode}",
            InvalidDataException => "the data is damaged or has the wrong format",
            IOException => "the data could not be read or written completely",
            OverflowException => "a number is out of range",
            ArgumentException => "a value is not valid",
            _ when error.Source!.StartsWith("BouncyCastle", StringComparison.Ordinal) => "the key or data is damaged",
            // The AWS SDK reports client errors, such as missing credentials, only as text.
            _ when error.Source!.StartsWith("AWSSDK", StringComparison.Ordinal) => error.Message,
            _ => InternalError(error),
        };

    /// <summary>An exception that Eos stores in a task is first thrown by <c>await</c>, and so by .NET.</summary>
    private static bool WasNotThrownByAuthor(Exception error) =>
        error is not AggregateException && error.TargetSite?.DeclaringType == typeof(ExceptionDispatchInfo);

    private static string? OfFile(Exception error, string? knownPath)
    {
        var reason = error switch
        {
            FileNotFoundException or DirectoryNotFoundException => Errno.NoEntry.Text(),
            PathTooLongException => Errno.NameTooLong.Text(),
            UnauthorizedAccessException => Errno.AccessDenied.Text(),
            IOException { HResult: > 0 and < 4096 } => Marshal.GetPInvokeErrorMessage(error.HResult),
            _ => null,
        };

        // .NET exposes the path only as the quoted part of the message.
        var path = Regex.Match(error.Message, "'(.+)'", RegexOptions.Singleline).Groups[1].Value;
        var isKnown = knownPath is { Length: > 0 } && path == Path.GetFullPath(knownPath.Replace('\0', ' '));
        return reason is null || path.Length == 0 || isKnown ? reason : $"{path}: {reason}";
    }

    private static string OfTls(Exception error)
    {
        if (error.InnerException is AuthenticationException cause)
            return OfTls(cause);
        foreach (var (marker, text) in CertificateErrors)
            if (error.Message.Contains(marker, StringComparison.Ordinal))
                return text;

        return error.GetBaseException().Message.Split("SSL routines:") is [_, var openSsl]
            ? $"the TLS handshake failed: {openSsl.Split(':')[^1]}"
            : "the TLS handshake failed; the other side may not use TLS on this port";
    }

    private static string? OfHttp(Exception error) =>
        error switch
        {
            HttpRequestException { StatusCode: { } status } => $"the server answered with HTTP {(int)status}",
            WebSocketException when Regex.Match(error.Message, @"\d{3}") is { Success: true } status =>
                $"the server answered with HTTP {status.Value}",
            HttpIOException { HttpRequestError: HttpRequestError.ResponseEnded } or WebSocketException =>
                "the connection was closed before the response was complete",
            HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse } or HttpIOException =>
                "the response is not valid HTTP",
            HttpRequestException => "the HTTP request could not be completed",
            _ => null,
        };

    private static string? OfContent(Exception error) =>
        error switch
        {
            CryptographicException => "the certificate or key is damaged, or its password is wrong",
            JsonException { LineNumber: { } line, BytePositionInLine: { } column } =>
                $"invalid JSON at line {line + 1}, column {column + 1}",
            JsonException => "invalid JSON",
            InvalidOperationException when error.Source!.StartsWith("System.Text.Json", StringComparison.Ordinal) =>
                "a JSON value has the wrong type or encoding",
            XmlException { LineNumber: > 0 } xml => $"syntax error at line {xml.LineNumber}, column {xml.LinePosition}",
            XmlException => "the document is empty, has a DTD or has an unknown encoding",
            RegexParseException regex =>
                $"{JsonNamingPolicy.KebabCaseLower.ConvertName($"{regex.Error}").Replace('-', ' ')} "
                    + $"at position {regex.Offset}",
            FormatException => "a value has the wrong format",
            EndOfStreamException => "the data ends too early",
            _ => null,
        };
}
